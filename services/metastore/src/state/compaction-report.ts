import { compareKinds, DOWNSAMPLED_KINDS, type BlockKind } from "@hearth/block";
import { ulidTimeMs } from "@hearth/runtime";
import type { BlockRef } from "../block-index/block-ref.ts";
import type { MetastoreState } from "./metastore-state.ts";
import type { TenantStats } from "../block-index/block-index.ts";
import type { Compaction } from "../compaction/compaction.ts";
import type { CompactionSettings, DownsamplingAges } from "../compaction/compaction-settings.ts";
import type { Job } from "../compaction/job-table.ts";
import { planView } from "../compaction/waiting-blocks.ts";

/**
 * The maximum number of jobs or quarantined (missing or corrupt) blocks listed in a report. Longer
 * lists are truncated to keep the report readable, but the counts always include every item.
 */
const MAX_ITEMS = 100;
const MAX_TENANTS = 1_000;

/** A report on the state of compaction and retention. All timestamps are in Unix milliseconds. */
export interface CompactionReport {
  /** The leader's wall clock at the last command. */
  readonly logTimeMs: number;
  /** A report for each kind of block in the index, in the order of `compareKinds`. */
  readonly levels: readonly LevelReport[];
  readonly jobs: readonly Job[];
  readonly jobCount: number;
  readonly quarantined: readonly QuarantinedBlock[];
  readonly quarantinedCount: number;
  readonly tombstones: TombstoneReport;
  readonly tenants: readonly TenantReport[];
  readonly tenantCount: number;
}

export interface LevelReport {
  readonly kind: BlockKind;
  readonly blockCount: number;
  readonly sizeBytes: number;
  /** The number of blocks waiting to be merged. These are also included in {@link blockCount}. */
  readonly waitingBlockCount: number;
  readonly waitingBytes: number;
  readonly queueCount: number;
  /** The number of jobs that are ready to start. */
  readonly readyJobCount: number;
  /**
   * The creation time of the oldest block waiting to be merged, ignoring blocks that have nothing
   * to merge with.
   */
  readonly oldestWaitingMs: number | undefined;
}

export interface QuarantinedBlock {
  readonly block: BlockRef;
  readonly reason: string;
  readonly sinceMs: number;
}

/** A tombstone records an object that has left the index, and is to be removed from the bucket. */
export interface TombstoneReport {
  /** The number of tombstones whose objects have yet to be removed from the bucket. */
  readonly storedCount: number;
  readonly storedBytes: number;
  readonly oldestSinceMs: number | undefined;
  /** The number of tombstones whose objects have already been removed. */
  readonly removedCount: number;
}

export interface TenantReport {
  readonly tenant: string;
  readonly stats: TenantStats;
  /** The tenant's retention period, or 0 if its data is kept forever. */
  readonly retentionMs: number;
  /** The tenant's `retention_size`, or 0 if it has none. */
  readonly retentionBytes: number;
  /**
   * The times at which the tenant's oldest and newest data will expire, or undefined if its data is
   * kept forever.
   */
  readonly expiry: { readonly beginsMs: number; readonly endsMs: number } | undefined;
  /**
   * A report for each resolution that is enabled for the tenant or has any of its data.
   */
  readonly downsampling: readonly DownsamplingReport[];
}

/** Summarizes a tenant's data of one resolution. */
export interface DownsamplingReport {
  readonly kind: BlockKind;
  /**
   * The age at which a day's data is downsampled, or 0 if this resolution is no longer enabled
   * for the tenant.
   */
  readonly afterMs: number;
  readonly blockCount: number;
  readonly sizeBytes: number;
}

export interface ReportSettings {
  readonly plan: CompactionSettings;
  readonly graceMs: number;
  readonly retentionMsOf: (tenant: string) => number;
  readonly retentionBytesOf?: ((tenant: string) => number) | undefined;
  readonly downsamplingAgesMsOf: DownsamplingAges;
}

/**
 * Builds the compaction report. This scans the whole index, which takes a few milliseconds for tens
 * of thousands of blocks.
 */
export function compactionReport(state: MetastoreState, settings: ReportSettings): CompactionReport {
  const { index, compaction, now } = state;
  const toWall = (logMs: number): number => logMs && Math.max(0, logMs + now.wallMs - now.logMs);
  const quarantined = quarantinedBlocks(state);
  const tenants = index.tenants();
  const downsampling = downsampledBlocks(state);
  return {
    logTimeMs: now.wallMs,
    levels: levelReports(state, settings.plan),
    jobs: [...compaction.jobs.all()].slice(0, MAX_ITEMS).map(({ leaseEndsMs, backoff, ...job }) => ({
      ...job,
      leaseEndsMs: toWall(leaseEndsMs),
      ...(backoff && { backoff: { ...backoff, untilMs: toWall(backoff.untilMs) } }),
    })),
    jobCount: compaction.jobs.count,
    quarantined: quarantined.slice(0, MAX_ITEMS),
    quarantinedCount: quarantined.length,
    tombstones: tombstoneReport(compaction, toWall),
    tenants: tenants
      .slice(0, MAX_TENANTS)
      .flatMap((tenant) => tenantReport(tenant, { state, downsampling }, settings)),
    tenantCount: tenants.length,
  };
}

type MutableLevel = { -readonly [Key in keyof LevelReport]: LevelReport[Key] };

function levelReports(state: MetastoreState, plan: CompactionSettings): LevelReport[] {
  const { index, compaction, now } = state;
  const levels = new Map<number, MutableLevel>();
  const of = (kind: BlockKind): MutableLevel => {
    const known = levels.get(kind.storedLevel);
    if (known) return known;
    const added = { kind, ...NO_BLOCKS };
    levels.set(kind.storedLevel, added);
    return added;
  };
  for (const { kind, sizeBytes } of index.blockRefs()) {
    const report = of(kind);
    report.blockCount++;
    report.sizeBytes += sizeBytes;
  }
  for (const queue of compaction.waiting.queues()) {
    const [first] = queue;
    if (!first) continue;
    const report = of(first.kind);
    report.queueCount++;
    report.waitingBlockCount += queue.length;
    for (const { sizeBytes } of queue) report.waitingBytes += sizeBytes;
    const sinceMs = queue.length > 1 ? ulidTimeMs(first.id) : Infinity;
    const oldestMs = Math.min(report.oldestWaitingMs ?? Infinity, sinceMs);
    report.oldestWaitingMs = oldestMs === Infinity ? undefined : oldestMs;
  }
  for (const { kind } of compaction.waiting.readyJobs(planView(compaction.notes, plan, now.wallMs)))
    of(kind).readyJobCount++;
  return [...levels.values()].sort((a, b) => compareKinds(a.kind, b.kind));
}

const NO_BLOCKS = {
  blockCount: 0,
  sizeBytes: 0,
  waitingBlockCount: 0,
  waitingBytes: 0,
  queueCount: 0,
  readyJobCount: 0,
  oldestWaitingMs: undefined,
};

function quarantinedBlocks({ index, compaction }: MetastoreState): QuarantinedBlock[] {
  const registered = compaction.notes.all().flatMap(([id, note]) => {
    const block = note.type === "quarantined" ? index.get(id) : undefined;
    return block && note.type === "quarantined"
      ? [{ block, reason: note.reason, sinceMs: note.sinceMs }]
      : [];
  });
  const leftOut = compaction.leftOut.all().map((block) => ({ ...block, block }));
  return [...registered, ...leftOut];
}

function tombstoneReport({ tombstones }: Compaction, toWall: (logMs: number) => number): TombstoneReport {
  let storedBytes = 0;
  let oldestSinceMs: number | undefined;
  for (const record of tombstones.presentRecords()) {
    storedBytes += record.storedBytes;
    oldestSinceMs ??= toWall(record.sinceMs);
  }
  const storedCount = tombstones.presentCount;
  return { storedCount, storedBytes, oldestSinceMs, removedCount: tombstones.count - storedCount };
}

function tenantReport(
  tenant: string,
  { state, downsampling }: { state: MetastoreState; downsampling: ReadonlyMap<string, Blocks> },
  { graceMs, retentionMsOf, retentionBytesOf, downsamplingAgesMsOf }: ReportSettings,
): TenantReport[] {
  const stats = state.index.tenantStats(tenant);
  if (!stats) return [];
  const retentionMs = retentionMsOf(tenant);
  const retentionBytes = retentionBytesOf?.(tenant) ?? 0;
  const keptMs = retentionMs + graceMs;
  const expiry =
    retentionMs > 0 ? { beginsMs: stats.minTimeMs + keptMs, endsMs: stats.maxTimeMs + keptMs } : undefined;
  const ages = downsamplingAgesMsOf(tenant);
  const ofTenant = DOWNSAMPLED_KINDS.flatMap((kind) => {
    const afterMs = ages[kind.name] ?? 0;
    const blocks = downsampling.get(`${kind.name}/${tenant}`);
    return blocks || afterMs > 0 ? [{ kind, afterMs, ...(blocks ?? { blockCount: 0, sizeBytes: 0 }) }] : [];
  });
  return [{ tenant, stats, retentionMs, retentionBytes, expiry, downsampling: ofTenant }];
}

interface Blocks {
  blockCount: number;
  sizeBytes: number;
}

/**
 * Returns the number and total size of the blocks of each resolution, keyed by
 * `resolution/tenant`.
 */
function downsampledBlocks({ index }: MetastoreState): ReadonlyMap<string, Blocks> {
  const found = new Map<string, Blocks>();
  for (const { kind, tenant, sizeBytes } of index.blockRefs()) {
    if (kind.type !== "downsampled") continue;
    const key = `${kind.name}/${tenant}`;
    const blocks = found.get(key) ?? { blockCount: 0, sizeBytes: 0 };
    blocks.blockCount++;
    blocks.sizeBytes += sizeBytes;
    found.set(key, blocks);
  }
  return found;
}
