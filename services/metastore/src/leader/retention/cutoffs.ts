/**
 * Everything that the metastore removes or coarsens because of its age or size gets its cutoff (the
 * time before which data is affected) here. A cutoff is held back for a day after a setting was
 * lowered or the clock has jumped. The cutoffs are saved in the bucket, because such changes
 * usually come with a restart, or even with a new index.
 */
import type { Logger } from "@hearth/telemetry";
import * as z from "zod";
import { METASTORE_RETENTION_KEY, ObjectNotFoundError, type ObjectStore } from "@hearth/object-store";
import { assertNever } from "@hearth/errors";
import { isDeepStrictEqual } from "node:util";
import type { CommandProposer } from "../proposals/command-proposer.ts";
import {
  NEVER,
  type SteadyCutoff,
  advanceCutoff,
  type SizeCutoff,
  advanceSizeCutoff,
  sizeHistorySchema,
} from "./advance-cutoffs.ts";
import type { StoredData } from "../../block-index/tenant-usage.ts";
import type { Now } from "../../block-index/now.ts";
import type { DownsamplingAges } from "../../compaction/compaction-settings.ts";

const TENANT_RULES = [
  "retention_period",
  "compaction_downsample_5m_after",
  "compaction_downsample_1h_after",
] as const;
/**
 * These are waits in log time (see `Now`), a clock that goes back if the index is lost or restored
 * from a backup. So their cutoffs are relative to the present: a wait of one second gives -1,000.
 */
const WAIT_RULES = ["orphan_grace_period", "deletion_keep_period"] as const;
/** The cutoff of `clock` is the present time, for ages that no setting can change. */
const RULES = ["clock", ...TENANT_RULES, ...WAIT_RULES] as const;

export type Rule = (typeof RULES)[number];

/** This cutoff depends on the data, so each tenant with the limit has its own. */
const SIZE_RULE = "retention_size";

/** The limits that remove or coarsen the data of tenants. They may change at run time. */
export interface AgeLimits {
  /** Returns a tenant's retention period, or 0 if its data is kept forever. */
  readonly retentionMsOf: (tenant: string) => number;
  /** Returns how many bytes of blocks a tenant may keep. 0 or absent: no limit. */
  readonly retentionBytesOf?: (tenant: string) => number;
  readonly downsamplingAgesMsOf: DownsamplingAges;
  /** Returns the tenants that have overrides. All others have the limits of the tenant "". */
  readonly overriddenTenants: () => Iterable<string>;
}

export interface CutoffsDeps extends AgeLimits {
  readonly objectStore: Pick<ObjectStore, "get" | "put">;
  readonly proposer: Pick<CommandProposer, "now">;
  readonly logger: Logger;
}

export interface CutoffsSettings {
  readonly cleanupGraceMs: number;
  readonly orphanGraceMs: number;
  readonly deletionKeepMs: number;
}

/** Retention has removed a tenant's blocks that end before `periodMs` or `sizeMs`. */
export interface PastExpiry {
  readonly periodMs: number;
  readonly sizeMs: number;
  /** When `sizeMs` applied. Old profiles that were pushed later may well fit the limit. */
  readonly sizeAtMs: number;
}

const MAX_LOGGED = 20;

const recordSchema = z.record(
  z.string(),
  z.object({
    cutoffMs: z.number(),
    held: z.object({ cutoffMs: z.number(), waitedMs: z.number() }).optional(),
    size: sizeHistorySchema.optional(),
  }),
);

/**
 * The keys are `<rule>/<tenant>`. A tenant has a key only if its cutoff differs from the default,
 * which is stored under the tenant "".
 */
type CutoffRecord = Record<string, SizeCutoff>;

export class Cutoffs {
  readonly #deps: CutoffsDeps;
  readonly #settings: CutoffsSettings;
  /** This process saved `record` last, and computed it at the log time `logMs`. */
  #saved: { readonly record: CutoffRecord; readonly logMs: number } = { record: {}, logMs: 0 };

  constructor(deps: CutoffsDeps, settings: CutoffsSettings) {
    this.#deps = deps;
    this.#settings = settings;
  }

  /** Returns the Unix time before which the rule applies to a tenant's data, or 0 if to none. */
  beforeMs(rule: "clock" | (typeof TENANT_RULES)[number], tenant = ""): number {
    const { cutoffMs } = cutoffIn(this.#saved.record, rule, tenant);
    return Math.max(0, Math.min(cutoffMs, this.#wantedMs(rule, tenant, this.#deps.proposer.now())));
  }

  /** Returns the Unix time before which a tenant's blocks expire, by their age or their size. */
  expiryMs(tenant: string): number {
    const { cutoffMs } = cutoffIn(this.#saved.record, SIZE_RULE, tenant);
    return Math.max(cutoffMs, this.beforeMs("retention_period", tenant));
  }

  /** Like {@link expiryMs}, but stays put when the size cutoff falls again after blocks expired. */
  trimmedMs(tenant: string): number {
    const { size } = cutoffIn(this.#saved.record, SIZE_RULE, tenant);
    return Math.max(size?.trimmedMs ?? 0, this.expiryMs(tenant));
  }

  /**
   * Reads how far retention has come for each tenant, without advancing anything. A cutoff counts
   * only as far as it was saved, and as the present settings and clock agree. So a typo or a wrong
   * clock adds nothing to it, and an operator who has raised a limit can put old blocks back.
   */
  async readPastExpiry(signal: AbortSignal): Promise<(tenant: string) => PastExpiry> {
    const { objectStore, proposer, retentionBytesOf } = this.#deps;
    const saved = (await readRecord(objectStore, signal)) ?? {};
    const now = proposer.now();
    // If the clock has gone back, we cannot tell whether it is wrong now or was wrong then.
    const record = cutoffIn(saved, "clock", "").cutoffMs > now.wallMs ? {} : saved;
    return (tenant) => {
      const { cutoffMs } = cutoffIn(record, "retention_period", tenant);
      const { size } = cutoffIn(record, SIZE_RULE, tenant);
      const isLimited = size !== undefined && (retentionBytesOf?.(tenant) || Infinity) <= size.limitBytes;
      return {
        periodMs: Math.min(cutoffMs, this.#wantedMs("retention_period", tenant, now)),
        sizeMs: isLimited ? size.trimmedMs : NEVER,
        sizeAtMs: isLimited ? size.trimmedAtMs : NEVER,
      };
    };
  }

  /** Returns a grace or keep period. It is practically endless until the first {@link update}. */
  waitMs(rule: (typeof WAIT_RULES)[number]): number {
    return Math.abs(cutoffIn(this.#saved.record, rule, "").cutoffMs);
  }

  /** Whether the clock is behind the saved time, so that a jump up to it would go unnoticed. */
  get isClockSetBack(): boolean {
    return this.#deps.proposer.now().wallMs < cutoffIn(this.#saved.record, "clock", "").cutoffMs;
  }

  /** Returns the number of cutoffs of each rule that are being held back. */
  heldCounts(): [string, number][] {
    const keys = heldKeys(this.#saved.record);
    return [...RULES, SIZE_RULE].map((rule) => [
      rule,
      keys.filter((key) => key.startsWith(`${rule}/`)).length,
    ]);
  }

  /**
   * Advances the cutoffs, and saves them. Call this on the leader.
   *
   * @param stored - the data of tenants with a `retention_size`. Without it, their cutoffs stay.
   * @throws if the bucket fails. The cutoffs then stay as they are.
   */
  async update(signal: AbortSignal, stored?: ReadonlyMap<string, StoredData>): Promise<void> {
    const { logger, objectStore, proposer } = this.#deps;
    const before = await readRecord(objectStore, signal);
    const now = proposer.now();
    const record = this.#advanced(before, now, stored);
    // If the bucket wrongly reported "not found", we must not overwrite the record, because the
    // settings of a new bucket apply at once.
    const options = before ? {} : ({ ifNoneMatch: "*" } as const);
    await objectStore.put(
      METASTORE_RETENTION_KEY,
      Buffer.from(`${JSON.stringify(record)}\n`),
      options,
      signal,
    );
    const held = heldKeys(record).filter((key) => !this.#saved.record[key]?.held);
    this.#saved = { record, logMs: now.logMs };
    if (held.length === 0) return;
    logger.warn(
      "a period was shortened, a tenant is suddenly over its retention_size, the clock has jumped, or the metastore was off for long: what has become too old will be removed or summed in a day, unless this is corrected",
      {
        count: held.length,
        held: held
          .slice(0, MAX_LOGGED)
          .map((key) => key.replace(/\/$/u, ""))
          .join(),
      },
    );
  }

  /** @param before - undefined for a new bucket, whose first settings apply at once. */
  #advanced(
    before: CutoffRecord | undefined,
    now: Now,
    stored?: ReadonlyMap<string, StoredData>,
  ): CutoffRecord {
    // We cannot tell the age of a record that another process has written.
    const isOurs = isDeepStrictEqual(before, this.#saved.record);
    const elapsedMs = isOurs ? Math.max(0, now.logMs - this.#saved.logMs) : 0;
    const advance = (rule: Rule, tenant: string): SteadyCutoff => {
      const wantedMs = this.#wantedMs(rule, tenant, now);
      const isRelative = WAIT_RULES.some((wait) => wait === rule);
      return before
        ? advanceCutoff(cutoffIn(before, rule, tenant), wantedMs, elapsedMs, { isRelative })
        : { cutoffMs: wantedMs };
    };
    const record = Object.fromEntries(RULES.map((rule) => [`${rule}/`, advance(rule, "")]));
    const recorded: string[] = [];
    for (const [key, cutoff] of Object.entries(before ?? {})) {
      if (!cutoff.size) recorded.push(key.slice(key.indexOf("/") + 1));
      else if (!stored) record[key] = cutoff;
    }
    for (const tenant of new Set([...this.#deps.overriddenTenants(), ...recorded])) {
      for (const rule of TENANT_RULES) {
        const cutoff = advance(rule, tenant);
        if (!isDeepStrictEqual(cutoff, record[`${rule}/`])) record[`${rule}/${tenant}`] = cutoff;
      }
    }
    const times = { nowMs: cutoffIn(record, "clock", "").cutoffMs, elapsedMs };
    for (const [tenant, data] of stored ?? [])
      record[`${SIZE_RULE}/${tenant}`] = advanceSizeCutoff(
        cutoffIn(before ?? {}, SIZE_RULE, tenant),
        data,
        times,
      );
    return record;
  }

  #wantedMs(rule: Rule, tenant: string, { wallMs }: Now): number {
    const { retentionMsOf, downsamplingAgesMsOf } = this.#deps;
    const ago = (ageMs = 0, graceMs = 0): number =>
      ageMs > 0 ? Math.floor(wallMs - ageMs - graceMs) : NEVER;
    switch (rule) {
      case "clock":
        return wallMs;
      case "retention_period":
        return ago(retentionMsOf(tenant), this.#settings.cleanupGraceMs);
      case "compaction_downsample_5m_after":
        return ago(downsamplingAgesMsOf(tenant)["5m"]);
      case "compaction_downsample_1h_after":
        return ago(downsamplingAgesMsOf(tenant)["1h"]);
      case "orphan_grace_period":
        return 0 - this.#settings.orphanGraceMs;
      case "deletion_keep_period":
        return 0 - this.#settings.deletionKeepMs;
      default:
        return assertNever(rule);
    }
  }
}

function cutoffIn(record: CutoffRecord, rule: Rule | typeof SIZE_RULE, tenant: string): SizeCutoff {
  return record[`${rule}/${tenant}`] ?? record[`${rule}/`] ?? { cutoffMs: NEVER };
}

function heldKeys(record: CutoffRecord): string[] {
  return Object.keys(record).filter((key) => record[key]!.held);
}

/** Returns undefined if there is no record. A corrupt one is empty, so that everything waits. */
async function readRecord(
  objectStore: Pick<ObjectStore, "get">,
  signal: AbortSignal,
): Promise<CutoffRecord | undefined> {
  try {
    return recordSchema.parse(
      JSON.parse(Buffer.from(await objectStore.get(METASTORE_RETENTION_KEY, signal)).toString()),
    );
  } catch (error) {
    if (error instanceof ObjectNotFoundError) return undefined;
    if (error instanceof SyntaxError || error instanceof z.ZodError) return {};
    throw error;
  }
}
