import { create, type MessageInitShape } from "@bufbuild/protobuf";
import { UnavailableError } from "@hearth/errors";
import { blockMetaToWire, type BlockMeta } from "@hearth/block";
import { deletionToWire } from "@hearth/block/deletions";
import {
  type CompactionJobSchema,
  type DeletionJobSchema,
  type PollJobsRequest,
  type PollJobsResponse,
  PollJobsResponseSchema,
} from "@hearth/proto/hearth/metastore/v1";
import { type Clock, Semaphore } from "@hearth/runtime";
import { claimToWire, refToWire } from "../compaction/decision-codec.ts";
import type { CommandProposer } from "./proposals/command-proposer.ts";
import type { CompactionSettings } from "../compaction/compaction-settings.ts";
import type { CommandResult, MetastoreState } from "../state/metastore-state.ts";
import type { MetastoreStateMachine } from "../state/metastore-state-machine.ts";
import type { MetastoreMetrics } from "../metrics/metrics.ts";
import type { BucketOwnership } from "./ownership/bucket-ownership.ts";
import type { ReplicatedLog } from "@hearth/raft-node";
import {
  type Poll,
  type PollResult,
  validatePoll,
  planReports,
  pollResult,
} from "../planning/plan-reports.ts";
import { JobScheduler } from "../planning/job-scheduler.ts";
import { rollupSources } from "../compaction/rollups.ts";
import { replacementsOf } from "../planning/removals.ts";

export interface JobBrokerDeps {
  readonly log: Pick<ReplicatedLog<CommandResult>, "readIndex" | "status">;
  readonly clock: Pick<Clock, "monotonicMs">;
  readonly proposer: CommandProposer;
  readonly stateMachine: MetastoreStateMachine;
  readonly metrics: MetastoreMetrics;
  /** Used to check that this metastore owns the bucket. If it does not, no jobs are handed out. */
  readonly ownership: Pick<BucketOwnership, "confirm" | "isForeign">;
  /**
   * Returns whether the block index has caught up with the bucket: whatever it lacked at startup
   * has been restored from there (`recovery/catch-up/catch-up.ts`). Until then, compaction waits.
   */
  readonly hasBlocks: () => boolean;
  /**
   * Returns how long a deletion stays in force (keeps applying to late data) after its data is
   * gone. A shortened setting applies only after a day.
   */
  readonly deletionKeepMs: () => number;
}

const NOTHING: PollResult = { assigned: [], revoked: [], rejections: [] };
const MAX_SILENCE_MS = 60_000;
const EARLY_COMPACTION_MS = 30_000;
/** The fraction of their usual age limit for which segments wait during early compaction. */
const EARLY_AGE_SHARE = 1 / 4;

/** Handles polls from compaction workers: it plans, records the decisions, and responds. */
export class JobBroker {
  readonly #deps: JobBrokerDeps;
  readonly #usualSettings: CompactionSettings;
  readonly #earlySettings: CompactionSettings;
  /** The monotonic time until which segments are compacted early. */
  #earlyUntilMs = -Infinity;
  /** Serializes assignments, because two plans from the same state would choose the same jobs. */
  readonly #assigning = new Semaphore(1);

  constructor(deps: JobBrokerDeps, settings: CompactionSettings) {
    this.#deps = deps;
    this.#usualSettings = settings;
    const levels = settings.levels.map((level, position) =>
      position === 0 ? { ...level, maxAgeMs: Math.ceil(level.maxAgeMs * EARLY_AGE_SHARE) } : level,
    );
    this.#earlySettings = { ...settings, levels };
  }

  /**
   * Merges segments sooner, in smaller jobs, for {@link EARLY_COMPACTION_MS}. Large merges are
   * cheapest, but only as long as no query has to read the waiting segments one by one.
   */
  compactEarly(): void {
    this.#earlyUntilMs = this.#deps.clock.monotonicMs() + EARLY_COMPACTION_MS;
  }

  /**
   * Handles a worker's poll and returns the jobs that the worker should start or abandon.
   *
   * @throws {InvalidArgumentError} if the poll is invalid.
   * @throws {UnavailableError} if the poll may not have been applied. The worker can safely resend
   *   the same request.
   */
  async poll(request: PollJobsRequest, signal: AbortSignal): Promise<PollJobsResponse> {
    const { deletionKeepMs, metrics, ownership, stateMachine } = this.#deps;
    const poll = validatePoll(request, { ...this.#settings, deletionKeepMs: deletionKeepMs() });
    const respond = (result: PollResult) => pollResponse(result, stateMachine.state, poll.settings.leaseMs);
    if (ownership.isForeign) return respond(revokeAll(poll));
    if (this.#isPaused) {
      if (request.held.length + request.reports.length === 0) return respond(NOTHING);
      throw new UnavailableError("compaction is paused while the index catches up with the bucket");
    }
    const result = await this.#decide(poll, signal);
    metrics.rejectedReports.inc(result.rejections.length);
    const response = respond(result);
    if (response.deletions.length === 0 || (await ownership.confirm(signal))) return response;
    // We could not confirm that we still own the bucket, so withhold the removal jobs. They stay
    // assigned to the worker and are offered again on its next poll.
    return { ...response, deletions: [] };
  }

  get #settings(): CompactionSettings {
    const isEarly = this.#deps.clock.monotonicMs() < this.#earlyUntilMs;
    return isEarly ? this.#earlySettings : this.#usualSettings;
  }

  /** A follower is never paused, since it must refer the worker to the leader. */
  get #isPaused(): boolean {
    const { hasBlocks, log } = this.#deps;
    return log.status().role === "leader" && !hasBlocks();
  }

  async #decide(poll: Poll, signal: AbortSignal): Promise<PollResult> {
    const { log, proposer, stateMachine } = this.#deps;
    // A new leader may not have applied the assignment of the jobs that the worker names.
    if (poll.held.length + poll.reports.length > 0) await log.readIndex(signal);
    const plan = planReports(stateMachine.state, poll, proposer.now());
    const isLogged = plan.decisions.length > 0 || this.#needsCommand(poll);
    const skipped = isLogged ? (await proposer.record(plan.decisions, signal)).skipped : [];
    const assign = async (): Promise<void> => {
      const decisions = new JobScheduler(stateMachine.state, poll, proposer.now()).assignJobs();
      if (decisions.length > 0) await proposer.record(decisions, signal);
    };
    if (poll.jobCapacity > 0) await this.#assigning.run(assign, signal);
    return pollResult(stateMachine.state, poll, plan, skipped);
  }

  /**
   * Returns whether a poll without decisions has to go through the log all the same. That refers a
   * follower's caller to the leader, keeps a deposed leader from sending a job again, notes the
   * progress of deletions, and saves the log time at least every {@link MAX_SILENCE_MS}.
   */
  #needsCommand({ worker }: Poll): boolean {
    const { log, proposer, stateMachine } = this.#deps;
    const { compaction, deletions, lastLogTimeMs } = stateMachine.state;
    return (
      log.status().role !== "leader" ||
      [...compaction.jobs.all()].some((job) => job.worker === worker) ||
      deletions.mayAdvance ||
      proposer.now().logMs - lastLogTimeMs >= MAX_SILENCE_MS
    );
  }
}

/**
 * Looks up the details of the assigned jobs. Omits jobs that have ended or were reassigned since
 * the poll was applied.
 */
export function pollResponse(
  { assigned, revoked, rejections }: PollResult,
  { index, compaction, deletions }: MetastoreState,
  leaseMs: number,
): PollJobsResponse {
  const compactions: MessageInitShape<typeof CompactionJobSchema>[] = [];
  const removals: MessageInitShape<typeof DeletionJobSchema>[] = [];
  for (const claim of assigned) {
    const job = compaction.jobs.get(claim.job);
    if (job?.token !== claim.token) continue;
    if (job.type === "compaction") {
      const ids = job.period
        ? Array.from(rollupSources(index, job.tenant, job.period), ({ id }) => id).sort()
        : job.blocks;
      const sources = ids.flatMap((id) => index.get(id, job.period) ?? []);
      compactions.push({
        claim: claimToWire(claim),
        shard: job.shard,
        level: job.kind.storedLevel,
        // A rollup (a job with a period) takes its label sets from the metadata of its sources.
        sources: sources.map((source) => blockMetaToWire(job.period ? source : withoutLabels(source))),
        deletions: deletions.ofBlocks(job.blocks, job.deletionsUpTo).map(deletionToWire),
        deletionsApplied: BigInt(job.deletionsUpTo),
        isRewrite: job.isRewrite,
        outputLevel: job.targetKind?.storedLevel ?? 0,
        periodStartMs: BigInt(job.period?.startMs ?? 0),
      });
    } else {
      const objects = job.blocks.flatMap((id) => compaction.tombstones.get(id) ?? []);
      // The worker first verifies the blocks that replaced the objects. If an earlier attempt has
      // failed, it gets the registered blocks that the replacements were merged into, which may be
      // intact.
      const replacements = replacementsOf({ index, compaction }, objects, {
        areRegistered: job.failures > 0,
      });
      removals.push({
        claim: claimToWire(claim),
        objects: objects.map(refToWire),
        replacements: replacements.map(refToWire),
      });
    }
  }
  return create(PollJobsResponseSchema, {
    compactions,
    deletions: removals,
    revoked: revoked.map(claimToWire),
    rejections: rejections.map(({ claim, reason }) => ({ claim: claimToWire(claim), reason })),
    leaseMs: BigInt(leaseMs),
  });
}

const NONE: readonly never[] = [];

/** Labels are most of the metadata, and merges and queries take them from the block itself. */
export function withoutLabels(block: BlockMeta): BlockMeta {
  return { ...block, datasets: block.datasets.map((dataset) => ({ ...dataset, labelSets: NONE })) };
}

/**
 * Builds a response that rejects all of a worker's reports and revokes all of its jobs. This makes
 * the worker stop removing objects from the bucket.
 */
function revokeAll({ held, reports }: Poll): PollResult {
  const reason = "the bucket belongs to another metastore";
  return { ...NOTHING, revoked: held, rejections: reports.map(({ claim }) => ({ claim, reason })) };
}
