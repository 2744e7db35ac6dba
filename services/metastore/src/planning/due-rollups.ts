/**
 * Plans a rollup (a downsampled copy of an hour, four hours or a day) for the longest period that
 * is over and has none. The plan depends only on the index, so new, changed and restored data are
 * all treated alike.
 */
import { dayOf, type RollupPeriod, rollupPeriodOf, type TimeSpan, ROLLUP_KINDS } from "@hearth/block";
import { type Stepwise, ulidTimeMs } from "@hearth/runtime";
import { DAY_MS, HOUR_MS } from "@hearth/runtime/time-units";
import type { BlockRef } from "../block-index/block-ref.ts";
import { datasetSizeOf } from "../block-index/block-record.ts";
import type { Partition } from "../block-index/partition.ts";
import { findRows } from "../block-index/found-rows.ts";
import type { Decision } from "../compaction/decision.ts";
import { isRollupJob } from "../compaction/job-table.ts";
import { rollupSources } from "../compaction/rollups.ts";
import type { MetastoreState } from "../state/metastore-state.ts";

export interface RollupPlan {
  readonly nowMs: number;
  /** Periods with less data get no rollup. 0 disables rollups. */
  readonly minBytes: number;
  /** Returns the time before which a tenant's data expires. */
  readonly expiryMsOf: (tenant: string) => number;
}

interface Candidate {
  readonly tenant: string;
  readonly period: RollupPeriod;
  /** The tenant's stored bytes by the start of each hour. */
  readonly hours: ReadonlyMap<number, number>;
}

type StoredSpan = TimeSpan & { readonly sizeBytes: number };

/** Profiles get this long to arrive after the end of their period. */
const SETTLE_MS = 15 * 60_000;
const LONG_BLOCK_MS = 4 * HOUR_MS;
/** From this age on, a segment that is alone in its queue is merged by itself. */
const LONE_SEGMENT_MS = 60_000;
/** A job's metadata travels in one message. Larger periods get shorter rollups. */
export const ROLLUP_LIMITS = { jobs: 100, blocks: 5_000, datasets: 20_000 };
/** A dataset that spans more days comes from a wrong clock. Only its first and last day count. */
const MAX_SPAN_DAYS = 100;

/** Returns the decisions, newest day first. The state may change between the steps. */
export function* planRollups(state: MetastoreState, plan: RollupPlan): Stepwise<Decision[]> {
  const jobs = [...state.compaction.jobs.all()];
  const decisions: Decision[] = [];
  const freeJobCount = plan.minBytes === 0 ? 0 : ROLLUP_LIMITS.jobs - jobs.filter(isRollupJob).length;
  const stack: Candidate[] = [];
  for (const tenant of freeJobCount > 0 ? state.index.tenants() : [])
    stack.push(...(yield* openDays(state, tenant, plan)));
  stack.sort((a, b) => a.period.startMs - b.period.startMs);
  for (let next = stack.pop(); next && decisions.length < freeJobCount; next = stack.pop()) {
    yield;
    const verdict = evaluate(state, next, plan);
    if (verdict === "divide") stack.push(...partsOf(next));
    else decisions.push(...verdict);
  }
  return decisions;
}

/** Returns the days on which a tenant has enough data, and no rollup of the whole day. */
function* openDays(
  { index, compaction }: MetastoreState,
  tenant: string,
  plan: RollupPlan,
): Stepwise<Candidate[]> {
  const kind = ROLLUP_KINDS.at(-1)!;
  const past = { startMs: 0, endMs: plan.nowMs, tenants: [tenant] };
  const built = compaction.rollups
    .overlapping(tenant, past)
    .filter((one) => one.type === "block" && one.kind.periodMs === kind.periodMs);
  const done = new Set(built.map(({ startMs }) => dayOf(startMs)));
  const days = new Map<number, Map<number, number>>();
  for (const { partition, rows } of findRows(index.partitionsOverlapping(past), past)) {
    for (const row of rows) {
      yield;
      if (partition.kindOf(row).type === "segment" || partition.isRollup(row)) continue;
      const day = dayOf(partition.minTimeOf(row));
      if (done.has(day) && day === dayOf(partition.maxTimeOf(row))) continue;
      for (const span of storedSpans(partition, row)) {
        spreadBytes(span, days, done);
        yield;
      }
    }
  }
  const all = Array.from(days, ([day, hours]) => ({
    tenant,
    period: rollupPeriodOf(kind, day * DAY_MS)!,
    hours,
  }));
  return all.filter((day) => bytesOf(day) >= plan.minBytes);
}

/**
 * Returns the time spans over which a block's bytes are spread. One late profile can stretch a
 * block over days, so a long block has a span for each dataset.
 */
function storedSpans(partition: Partition, row: number): StoredSpan[] {
  const [startMs, endMs] = [partition.minTimeOf(row), partition.maxTimeOf(row) + 1];
  if (endMs - startMs <= LONG_BLOCK_MS)
    return [{ startMs, endMs, sizeBytes: partition.blockRef(row).sizeBytes }];
  const spans: StoredSpan[] = [];
  const sizes: number[] = [];
  partition.forEachDataset(row, (_, numbers) => sizes.push(datasetSizeOf(numbers)));
  partition.forEachDataset(row, (_, numbers, position) => {
    const { minTimeMs, maxTimeMs } = partition.datasetTimes(row, numbers);
    spans.push({ startMs: minTimeMs, endMs: maxTimeMs + 1, sizeBytes: sizes[position]! });
  });
  return spans;
}

/** Adds bytes to the hours of their days, except for the days that are `done`. */
function spreadBytes(
  { startMs, endMs, sizeBytes }: StoredSpan,
  days: Map<number, Map<number, number>>,
  done: ReadonlySet<number>,
): void {
  const [first, last] = [dayOf(startMs), dayOf(endMs - 1)];
  for (let day = first; day <= last; day += last - first > MAX_SPAN_DAYS ? last - first : 1) {
    if (done.has(day)) continue;
    const hours = days.get(day) ?? new Map<number, number>();
    days.set(day, hours);
    for (let ms = day * DAY_MS; ms < (day + 1) * DAY_MS; ms += HOUR_MS) {
      const share = (Math.min(endMs, ms + HOUR_MS) - Math.max(startMs, ms)) / (endMs - startMs);
      if (share > 0) hours.set(ms, (hours.get(ms) ?? 0) + Math.ceil(share * sizeBytes));
    }
  }
}

/** Decides on a period, or has the shorter periods in it evaluated instead. */
function evaluate(state: MetastoreState, candidate: Candidate, plan: RollupPlan): Decision[] | "divide" {
  const { index, compaction } = state;
  const { tenant, period } = candidate;
  if (bytesOf(candidate) < plan.minBytes) return [];
  const known = compaction.rollups
    .overlapping(tenant, period)
    .find(({ kind }) => kind.periodMs === period.kind.periodMs);
  if (known) return known.type === "failed" ? "divide" : [];
  if (period.endMs + SETTLE_MS > plan.nowMs) return "divide";
  if (period.startMs < plan.expiryMsOf(tenant)) return [];
  let blocks = 0;
  let datasets = 0;
  for (const source of rollupSources(index, tenant, period)) {
    if (compaction.notes.isQuarantined(source.id)) return "divide";
    if (!compaction.canRollUp(source)) return mergeIfLone(state, source, plan);
    datasets += source.datasetCount;
    if (++blocks > ROLLUP_LIMITS.blocks || datasets > ROLLUP_LIMITS.datasets) return "divide";
  }
  return blocks > 0 ? [{ type: "add-rollup-job", tenant, period }] : [];
}

/**
 * Starts the merge of a segment that is alone in its queue. Rollup jobs cannot read segments, and
 * such a segment would otherwise wait a day for others to be merged with.
 */
function mergeIfLone(
  { compaction }: MetastoreState,
  { id, kind }: BlockRef,
  { nowMs }: RollupPlan,
): Decision[] {
  if (kind.type !== "segment" || Math.abs(nowMs - ulidTimeMs(id)) < LONE_SEGMENT_MS) return [];
  const isLone = [...compaction.waiting.queues()].some(([first, second]) => first?.id === id && !second);
  return isLone ? [{ type: "add-job", work: "merge", blocks: [id] }] : [];
}

function* partsOf({ period, ...rest }: Candidate): Generator<Candidate> {
  const shorter = ROLLUP_KINDS.findLast(({ periodMs }) => periodMs < period.kind.periodMs);
  if (!shorter) return;
  for (let ms = period.startMs; ms < period.endMs; ms += shorter.periodMs)
    yield { ...rest, period: rollupPeriodOf(shorter, ms)! };
}

function bytesOf({ period, hours }: Candidate): number {
  let sum = 0;
  for (let ms = period.startMs; ms < period.endMs; ms += HOUR_MS) sum += hours.get(ms) ?? 0;
  return sum;
}
