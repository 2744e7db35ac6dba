import { InvalidArgumentError, invariant, UnavailableError } from "@hearth/errors";
import { expectKnownFormat, type BlockMeta } from "@hearth/block";
import type { DataDeletion } from "@hearth/block/deletions";
import type { PollJobsRequest } from "@hearth/proto/hearth/metastore/v1";
import type { Clock } from "@hearth/runtime";
import type { CommandProposer } from "./proposals/command-proposer.ts";
import type { CompactionSettings } from "../compaction/compaction-settings.ts";
import type { CompactionJob, JobClaim } from "../compaction/job-table.ts";
import type { PollResult } from "../compaction/poll.ts";
import { claimFromWire } from "../compaction/poll-codec.ts";
import type { Tombstone } from "../block-index/tombstone-records.ts";
import { encodePollJobs } from "../state/command-codec.ts";
import type { CommandResult } from "../state/command-result.ts";
import type { MetastoreState } from "../state/metastore-state.ts";
import type { MetastoreStateMachine } from "../state/metastore-state-machine.ts";
import type { MetastoreMetrics } from "../metrics/metrics.ts";
import type { BucketOwnership } from "./ownership/bucket-ownership.ts";
import type { ReplicatedLog } from "@hearth/raft-node";

export interface JobBrokerDeps {
  readonly log: Pick<ReplicatedLog<CommandResult>, "status">;
  readonly clock: Pick<Clock, "monotonicMs" | "nowMs">;
  readonly proposer: CommandProposer;
  readonly stateMachine: MetastoreStateMachine;
  readonly metrics: MetastoreMetrics;
  /** Used to check that this metastore owns the bucket. If it does not, no jobs are handed out. */
  readonly ownership: Pick<BucketOwnership, "confirm" | "isForeign">;
  /** Returns whether the index has caught up with the bucket. Until then, compaction waits. */
  readonly hasBlocks: () => boolean;
  /**
   * Called with the sequence numbers of the deletions that have just completed. A deletion is
   * complete when its data is gone from the bucket.
   */
  readonly onDeletionsDone: (numbers: readonly number[]) => void;
}

/** A compaction job with everything the worker needs. */
export interface CompactionOrder {
  readonly job: CompactionJob;
  readonly sources: readonly BlockMeta[];
  /** The deletions to apply. The worker drops every row that matches one of them. */
  readonly deletions: readonly DataDeletion[];
}

/** The response to a worker's poll. */
export interface WorkOrder extends Pick<PollResult, "revoked" | "refusals"> {
  readonly compactions: readonly CompactionOrder[];
  readonly removals: readonly { readonly claim: JobClaim; readonly objects: readonly Tombstone[] }[];
  readonly leaseMs: number;
}

const NOTHING = { compactions: [], removals: [], revoked: [], refusals: [] };
const MAX_SILENCE_MS = 60_000;
const MAX_PAUSE_MS = 60_000;
const EXPEDITE_MS = 30_000;
/** The fraction of their usual age limit for which expedited segments wait. */
const EXPEDITED_AGE_SHARE = 1 / 4;

/**
 * Handles polls from compaction workers. The scheduling decisions themselves are made by
 * `Compaction.poll`.
 */
export class JobBroker {
  readonly #deps: JobBrokerDeps;
  readonly #usualSettings: CompactionSettings;
  readonly #expeditedSettings: CompactionSettings;
  /** The monotonic time at which the pause for a rebuild ends. */
  #pauseEndsMs = -Infinity;
  /** The monotonic time until which segments are expedited. */
  #expediteEndsMs = -Infinity;

  constructor(deps: JobBrokerDeps, settings: CompactionSettings) {
    this.#deps = deps;
    this.#usualSettings = settings;
    const levels = settings.levels.map((level, position) =>
      position === 0 ? { ...level, maxAgeMs: Math.ceil(level.maxAgeMs * EXPEDITED_AGE_SHARE) } : level,
    );
    this.#expeditedSettings = { ...settings, levels };
  }

  /**
   * Lowers the age limit of segments for {@link EXPEDITE_MS}. Large merges are cheapest, but only
   * as long as nobody has to read the waiting segments one by one.
   */
  expediteSegments(): void {
    this.#expediteEndsMs = this.#deps.clock.monotonicMs() + EXPEDITE_MS;
  }

  /** Keeps jobs from starting and finishing for `durationMs`. 0 ends the pause. */
  pause(durationMs: number): void {
    this.#pauseEndsMs = this.#deps.clock.monotonicMs() + Math.min(durationMs, MAX_PAUSE_MS);
  }

  /**
   * Handles a worker's poll and returns the jobs that the worker should start or abandon.
   *
   * @throws {InvalidArgumentError} if the poll is invalid.
   * @throws {UnavailableError} if the poll may not have been applied. The worker can safely resend
   *   the same request.
   */
  async poll(request: PollJobsRequest, signal: AbortSignal): Promise<WorkOrder> {
    const { proposer, metrics, ownership } = this.#deps;
    if (request.worker === "") throw new InvalidArgumentError("worker must not be empty");
    // If the state machine refused these outputs, it would count a failure against their sources.
    for (const { outcome } of request.reports)
      if (outcome.case === "compacted") outcome.value.outputs.forEach(expectKnownFormat);
    if (ownership.isForeign) return { ...revokeAll(request), leaseMs: this.#settings.leaseMs };
    if (this.#isPaused) {
      if (request.held.length + request.reports.length === 0)
        return { ...NOTHING, leaseMs: this.#settings.leaseMs };
      throw new UnavailableError("compaction is paused while the index catches up with the bucket");
    }
    if (this.#isIdle(request)) return { ...NOTHING, leaseMs: this.#settings.leaseMs };
    const result = await proposer.propose(
      (envelope) => encodePollJobs(request, this.#settings, envelope),
      signal,
    );
    invariant(result.type === "jobs-polled", `unexpected result of a poll: type=${result.type}`);
    metrics.refusedReports.inc(result.refusals.length);
    if (result.deletionsDone.length > 0) this.#deps.onDeletionsDone(result.deletionsDone);
    const order = workOrderOf(result, this.#deps.stateMachine.state, this.#settings.leaseMs);
    if (order.removals.length === 0 || (await ownership.confirm(signal))) return order;
    // We could not confirm that we still own the bucket, so withhold the removal jobs. They stay
    // assigned to the worker and are offered again on its next poll.
    return { ...order, removals: [] };
  }

  get #settings(): CompactionSettings {
    const isExpedited = this.#deps.clock.monotonicMs() < this.#expediteEndsMs;
    return isExpedited ? this.#expeditedSettings : this.#usualSettings;
  }

  /** A follower is never paused, since it must refer the worker to the leader. */
  get #isPaused(): boolean {
    const { clock, hasBlocks, log } = this.#deps;
    return log.status().role === "leader" && (!hasBlocks() || clock.monotonicMs() < this.#pauseEndsMs);
  }

  /**
   * Returns whether a poll would change nothing, in which case we can answer it without writing to
   * the Raft log. We still write at least one poll to the log every {@link MAX_SILENCE_MS}, because
   * log time advances only when entries are written.
   */
  #isIdle({ worker, held, reports }: PollJobsRequest): boolean {
    const { log, clock, stateMachine } = this.#deps;
    if (held.length > 0 || reports.length > 0 || log.status().role !== "leader") return false;
    const { compaction, lastStampMs } = stateMachine.state;
    const nowMs = clock.nowMs();
    if (nowMs - lastStampMs >= MAX_SILENCE_MS) return false;
    return !compaction.scheduler.hasWork(worker, this.#settings, nowMs);
  }
}

/**
 * Builds a response that refuses all of a worker's reports and revokes all of its jobs. This makes
 * the worker stop removing objects from the bucket.
 */
function revokeAll({ held, reports }: PollJobsRequest): Omit<WorkOrder, "leaseMs"> {
  const reason = "the bucket belongs to another metastore";
  const claimOf = ({ claim }: PollJobsRequest["reports"][number]) => (claim && claimFromWire(claim)) ?? [];
  return {
    ...NOTHING,
    revoked: held.flatMap((claim) => claimFromWire(claim) ?? []),
    refusals: reports.flatMap(claimOf).map((claim) => ({ claim, reason })),
  };
}

/**
 * Looks up the details of the assigned jobs. Omits jobs that have ended or were reassigned since
 * the poll was applied.
 */
export function workOrderOf(
  { assigned, revoked, refusals }: PollResult,
  { index, compaction, deletions }: MetastoreState,
  leaseMs: number,
): WorkOrder {
  const compactions: CompactionOrder[] = [];
  const removals: WorkOrder["removals"][number][] = [];
  for (const claim of assigned) {
    const job = compaction.jobs.get(claim.job);
    if (job?.token !== claim.token) continue;
    if (job.type === "compaction") {
      compactions.push({
        job,
        sources: job.blocks.flatMap((id) => index.get(id) ?? []),
        deletions: deletions.ofBlocks(job.blocks, job.deletionsUpTo),
      });
    } else {
      removals.push({ claim, objects: job.blocks.flatMap((id) => compaction.tombstones.get(id) ?? []) });
    }
  }
  return { compactions, removals, revoked, refusals, leaseMs };
}
