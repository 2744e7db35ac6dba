import { TENANTS } from "./blocks.ts";
import type { CompactionSettings } from "../../services/metastore/src/compaction/compaction-settings.ts";
import { Dice } from "../../libs/raft-node/test/simulation/dice.ts";
import type { DailyRule } from "../../services/metastore/src/planning/past-day-jobs.ts";

/**
 * The parameters of one simulation run. Each seed gets its own random mix of parameters (swarm
 * testing), because some bugs never appear under average conditions.
 */
export interface Swarm {
  readonly hours: number;
  /** The time of day at which the run starts, in milliseconds since midnight UTC. */
  readonly startMs: number;
  readonly nodes: 1 | 2 | 3;
  readonly writers: number;
  readonly workers: number;
  readonly shards: number;
  /** The mean interval between two segments from the same writer. */
  readonly segmentEveryMs: number;
  readonly queryEveryMs: number;
  /** The mean interval between deletion requests, or 0 to disable deletions. */
  readonly deleteEveryMs: number;
  /** The probability that a deletion is timed to race with a past-day job for the same tenant. */
  readonly sumsDeletedRate: number;
  /** The probability that a push contains late rows, with timestamps that are hours in the past. */
  readonly lateRate: number;
  /** The probability that a push contains rows that are days old. */
  readonly oldRate: number;
  /** The probability that a client resends a recent push, even if the original succeeded. */
  readonly retryRate: number;
  /**
   * The fraction of segments that are poisoned. Merging a poisoned segment always fails, with an
   * error that does not say which segment is at fault.
   */
  readonly poisonRate: number;
  /** The fraction of merges and rewrites that run out of memory. */
  readonly shortageRate: number;
  /**
   * The fraction of workers that simulate a newer Hearth release. These workers encode the same
   * rows differently from the other workers.
   */
  readonly newCodeRate: number;
  /**
   * The probability that the response to a registration comes too late, so that the writer leaves a
   * dead letter for a block that is registered.
   */
  readonly lateResponseRate: number;
  /** The probability that the leader takes minutes to propose a block that has a tombstone. */
  readonly stallRate: number;

  readonly rpcLossRate: number;
  readonly rpcDelayMs: number;
  readonly rpcTimeoutMs: number;
  readonly applyLagMs: number;
  readonly bucketDelayMs: number;
  readonly bucketErrorRate: number;

  readonly writerSkewMs: number;
  readonly nodeSkewMs: number;
  /** The maximum clock drift rate. For example, 0.01 lets a clock run up to 1% fast or slow. */
  readonly clockDrift: number;
  readonly writerCrashRate: number;
  readonly writerFreezeRate: number;
  readonly workerCrashRate: number;
  readonly workerFreezeRate: number;

  /** Mean time between faults. */
  readonly meanFaultMs: number;
  /**
   * The relative frequency of each kind of fault. A weight of 0 disables that fault for the run.
   */
  readonly faults: Readonly<Record<FaultKind, number>>;

  readonly registerTimeoutMs: number;
  readonly deadLetterIntervalMs: number;
  readonly pollIntervalMs: number;
  readonly workerJobs: number;
  /** With the lower value, a job of blocks is cut after about 50 rows of a tenant. */
  readonly jobMemoryBytes: number;
  readonly compaction: CompactionSettings;
  readonly orphans: OrphanSettings;
  readonly pastDays: PastDaySettings;
}

export interface PastDaySettings {
  readonly planIntervalMs: number;
  readonly settleMs: number;
  /**
   * The age in milliseconds at which data is downsampled, keyed by tenant and then by resolution. A
   * resolution without an entry is disabled.
   */
  readonly ages: Readonly<Record<string, Readonly<Record<string, number>>>>;
  /**
   * The rule for merging a day's small blocks into larger ones. Omit it to disable daily
   * compaction.
   */
  readonly daily?: Omit<DailyRule, "sinceMs" | "beforeMs">;
  /** The least data for which a period gets a rollup, or 0 for no rollups. */
  readonly rollupMinBytes: number;
  readonly maxJobs: number;
  readonly maxBlocks: number;
  readonly maxBytes: number;
}

export interface OrphanSettings {
  readonly sweepIntervalMs: number;
  readonly graceMs: number;
  readonly includesOld: boolean;
}

export const FAULT_KINDS = [
  "restart-node",
  "freeze-node",
  "change-leader",
  "jump-clock",
  "corrupt-object",
  "lose-object",
  "bucket-outage",
] as const;
export type FaultKind = (typeof FAULT_KINDS)[number];

/** The parameters that `shrink.ts` tries setting to 0 when it simplifies a failing run. */
export const RATES = [
  "deleteEveryMs",
  "lateRate",
  "oldRate",
  "sumsDeletedRate",
  "retryRate",
  "poisonRate",
  "shortageRate",
  "newCodeRate",
  "lateResponseRate",
  "stallRate",
  "rpcLossRate",
  "bucketErrorRate",
  "writerSkewMs",
  "nodeSkewMs",
  "clockDrift",
  "writerCrashRate",
  "writerFreezeRate",
  "workerCrashRate",
  "workerFreezeRate",
] as const satisfies readonly (keyof Swarm)[];

const SECOND = 1_000;
const MINUTE = 60 * SECOND;
const HOUR = 60 * MINUTE;
const MIB = 1024 * 1024;

export function drawSwarm(seed: number): Swarm {
  const dice = new Dice(Math.imul(seed + 1, 0x27d4eb2f) ^ 0x1b873593);
  const swarm = drawRun(dice);
  const loneAgeMs = dice.chance(0.3) ? 0 : Math.round(dice.between(0.5, 4) * HOUR);
  const calm = { ...swarm, compaction: { ...swarm.compaction, loneAgeMs } };
  return {
    ...(dice.chance(0.4) ? calm : withPastDays(calm, dice)),
    lateResponseRate: dice.pick([0, 0.1, 0.4]),
    stallRate: dice.pick([0, 0.8]),
  };
}

/**
 * Enables the jobs for past days. For these, we start the run a few hours before
 * midnight and have clients push data from earlier days as well.
 */
function withPastDays(swarm: Swarm, dice: Dice): Swarm {
  const age = (...hours: readonly number[]): number => Math.round(dice.pick(hours) * HOUR);
  const ages = TENANTS.map(
    (tenant) => [tenant, { "5m": age(0, 0.2, 0.5, 1), "1h": age(0, 0.3, 2, 4) }] as const,
  );
  return {
    ...swarm,
    hours: swarm.hours + dice.between(0, 5),
    startMs: Math.round((24 - dice.between(1, 9)) * HOUR),
    oldRate: dice.between(0.1, 0.5),
    sumsDeletedRate: dice.chance(0.4) ? 0 : 0.6,
    pastDays: {
      planIntervalMs: Math.round(dice.between(2, 20) * MINUTE),
      settleMs: Math.round(dice.between(0, 20) * MINUTE),
      ages: Object.fromEntries(ages),
      maxJobs: dice.pick([1, 3, 100]),
      maxBlocks: dice.pick([2, 5, 200]),
      maxBytes: dice.pick([20_000, MIB]),
      ...(dice.chance(0.6) && { daily: drawDailyRule(dice) }),
      rollupMinBytes: dice.pick([1, 1, 5_000, 20_000]),
    },
  };
}

function drawDailyRule(dice: Dice): PastDaySettings["daily"] & object {
  return {
    maxDatasetBytes: dice.pick([12_000, 60_000, MIB]),
    maxBlockBytes: dice.pick([20_000, MIB]),
    minBlocks: dice.integer(2, 4),
  };
}

const NO_PAST_DAYS: PastDaySettings = {
  planIntervalMs: HOUR,
  settleMs: 0,
  ages: {},
  rollupMinBytes: 0,
  maxJobs: 0,
  maxBlocks: 1,
  maxBytes: 0,
};

function drawRun(dice: Dice): Swarm {
  const some = (most: number): number => (dice.chance(0.35) ? 0 : dice.between(0, most));
  return {
    hours: dice.between(2, 7),
    startMs: 0,
    oldRate: 0,
    sumsDeletedRate: 0,
    lateResponseRate: 0,
    stallRate: 0,
    pastDays: NO_PAST_DAYS,
    nodes: dice.pick([1, 2, 3, 3]),
    writers: dice.integer(1, 4),
    workers: dice.integer(1, 3),
    shards: dice.integer(1, 2),
    segmentEveryMs: dice.between(4 * MINUTE, 15 * MINUTE),
    queryEveryMs: dice.between(10 * MINUTE, 60 * MINUTE),
    deleteEveryMs: dice.chance(0.35) ? 0 : dice.between(10 * MINUTE, 90 * MINUTE),
    lateRate: some(0.5),
    retryRate: some(0.4),
    poisonRate: dice.chance(0.7) ? 0 : dice.between(0, 0.05),
    newCodeRate: some(0.5),
    rpcLossRate: some(0.25),
    rpcDelayMs: dice.between(1, 400),
    rpcTimeoutMs: dice.between(SECOND, 8 * SECOND),
    applyLagMs: dice.between(1, 2_000),
    bucketDelayMs: dice.between(5, 2_000),
    bucketErrorRate: some(0.2),
    writerSkewMs: dice.pick([0, SECOND, 10 * MINUTE, HOUR, 3 * HOUR, 6 * HOUR]),
    nodeSkewMs: dice.pick([0, SECOND, 10 * MINUTE, HOUR, 3 * HOUR, 6 * HOUR, 6 * HOUR]),
    clockDrift: some(0.01),
    writerCrashRate: some(0.01),
    writerFreezeRate: some(0.04),
    workerCrashRate: some(0.01),
    workerFreezeRate: some(0.01),
    meanFaultMs: dice.between(5 * MINUTE, 40 * MINUTE),
    faults: drawFaults(dice),
    registerTimeoutMs: dice.between(SECOND, 10 * SECOND),
    deadLetterIntervalMs: dice.pick([5 * MINUTE, 30 * MINUTE, 3 * HOUR]),
    pollIntervalMs: dice.between(1 * MINUTE, 5 * MINUTE),
    workerJobs: dice.integer(1, 3),
    compaction: drawSettings(dice),
    orphans: {
      sweepIntervalMs: Math.round(dice.between(5 * MINUTE, 40 * MINUTE)),
      graceMs: Math.round(dice.between(45 * MINUTE, 2 * HOUR)),
      includesOld: dice.chance(0.6),
    },
    shortageRate: dice.pick([0, 0, 0.2, 0.6]),
    jobMemoryBytes: dice.pick([64 * MIB, 512 * MIB]),
  };
}

function drawFaults(dice: Dice): Record<FaultKind, number> {
  const weights = FAULT_KINDS.map((kind) => [kind, dice.chance(0.5) ? dice.between(0.2, 1) : 0] as const);
  return Object.fromEntries(weights) as Record<FaultKind, number>;
}

function drawSettings(dice: Dice): CompactionSettings {
  const level = (maxBlocks: number, maxAgeMs: number): CompactionSettings["levels"][number] => ({
    maxBlocks: dice.integer(2, maxBlocks),
    maxBytes: dice.pick([MIB, 100 * MIB]),
    maxAgeMs: dice.between(maxAgeMs / 5, maxAgeMs),
  });
  return {
    levels: [level(6, 20 * MINUTE), level(4, 40 * MINUTE), level(4, 2 * HOUR)].map((one) => ({
      ...one,
      maxAgeMs: Math.round(one.maxAgeMs),
    })),
    leaseMs: Math.round(dice.between(20 * SECOND, 5 * MINUTE)),
    maxFailures: dice.integer(1, 3),
    tombstoneDelayMs: 15 * MINUTE,
    removalBatch: dice.pick([2, 10, 100]),
    rewriteDelayMs: dice.pick([0, MINUTE, 15 * MINUTE]),
    deletionKeepMs: dice.pick([HOUR, 8 * HOUR]),
    loneAgeMs: 0,
  };
}
