import { create } from "@bufbuild/protobuf";
import { UnavailableError } from "@hearth/errors";
import {
  type RebuildIndexRequest,
  type RebuildIndexResponse,
  RebuildIndexResponseSchema,
} from "@hearth/proto/hearth/metastore/v1";
import { deadline, Semaphore, type TaskGroup, untilAborted } from "@hearth/runtime";
import type { BucketOwnership } from "../../leader/ownership/bucket-ownership.ts";
import type { DeletionRegistry } from "../../leader/proposals/deletion-registry.ts";
import { rebuildIndex, type RebuildOptions } from "./rebuild-index.ts";
import { RebuildContext, type RebuildDeps } from "./rebuild-context.ts";

export interface RebuildsDeps extends RebuildDeps {
  readonly ownership: Pick<BucketOwnership, "takeOver">;
  readonly deletions: Pick<DeletionRegistry, "restore" | "updateRecords">;
  /** Throws a `NotLeaderError` if this node is not the leader. */
  readonly expectLeader: () => void;
  readonly tasks: Pick<TaskGroup, "spawn">;
}

/**
 * How long we give the bucket's previous owner to notice a takeover. It did not respond to the
 * liveness probe, but it may have been frozen, and would then accept blocks that our listing
 * misses.
 */
const OWNER_CHANGE_MS = 5_000;
/**
 * How long before its registration an object may have been stored. This also allows for a
 * difference between our clock and the bucket's.
 */
const MARGIN_MS = 5 * 60_000;
/**
 * A request returns the progress so far after this long, because a client that gets no response for
 * two seconds tries another node.
 */
const POLL_MS = 1_000;

/** Runs rebuilds of the index from the bucket one at a time, automatic and requested ones. */
export class Rebuilds {
  readonly #deps: RebuildsDeps;
  readonly #lock = new Semaphore(1);
  #finishedCount = 0;
  #requested: { id: string; report: RebuildIndexResponse; done: Promise<void> } | undefined;

  constructor(deps: RebuildsDeps) {
    this.#deps = deps;
  }

  /** Whether a rebuild was requested in the Raft log, and has not finished. */
  get isPending(): boolean {
    return this.#deps.state().compaction.isRebuilding;
  }

  /**
   * Adds what the index has missed since it was last complete, or runs a pending rebuild.
   *
   * @throws if the bucket or the log fails. The call can be retried.
   */
  async catchUp(signal: AbortSignal): Promise<void> {
    const finishedCount = this.#finishedCount;
    await this.#lock.run(async () => {
      // An operator's rebuild may have done the work while we waited.
      if (this.#finishedCount > finishedCount && !this.isPending) return;
      const sinceMs = this.isPending ? 0 : Math.max(1, this.#deps.completeness.completeUntilMs - MARGIN_MS);
      const context = new RebuildContext(this.#deps, create(RebuildIndexResponseSchema), signal);
      await this.#run(context, { sinceMs, dropsMissing: false });
      if (context.hasUnreadable) throw new UnavailableError("some blocks could not be read");
    }, signal);
  }

  /**
   * Starts an operator's rebuild unless it is running, and returns its progress.
   *
   * @throws the error that has ended the rebuild. Retrying the request then starts it again.
   */
  async request(
    { requestId: id, dropMissing }: RebuildIndexRequest,
    signal: AbortSignal,
  ): Promise<RebuildIndexResponse> {
    const { clock, tasks } = this.#deps;
    if (!this.#requested || (this.#requested.id !== id && this.#requested.report.isDone)) {
      const report = create(RebuildIndexResponseSchema);
      const { promise: done, resolve } = Promise.withResolvers<void>();
      this.#requested = { id, report, done };
      tasks.spawn("rebuild", (stop) => {
        resolve(this.#lock.run(() => this.#rebuild(report, dropMissing, stop), stop));
        return done.catch(() => {}).then(() => void (report.isDone = true));
      });
    }
    const requested = this.#requested;
    using limit = deadline(POLL_MS, clock, signal);
    try {
      await untilAborted(requested.done, limit.signal);
      // If the finished rebuild was an earlier request's, ours starts with our caller's next poll.
      return { ...requested.report, isDone: requested.id === id };
    } catch (error) {
      if (limit.signal.aborted) return { ...requested.report, isDone: false };
      if (this.#requested === requested) this.#requested = undefined;
      throw error;
    }
  }

  async #rebuild(report: RebuildIndexResponse, dropsMissing: boolean, stop: AbortSignal): Promise<void> {
    const { clock, completeness, deletions, expectLeader, ownership, proposer } = this.#deps;
    report.tookOver = await ownership.takeOver(stop);
    expectLeader();
    if (report.tookOver) {
      completeness.forget();
      await clock.sleep(OWNER_CHANGE_MS, stop);
    }
    await proposer.record([{ type: "request-rebuild" }], stop);
    await deletions.restore(stop);
    await deletions.updateRecords(stop);
    await this.#run(new RebuildContext(this.#deps, report, stop), { sinceMs: 0, dropsMissing });
  }

  async #run(context: RebuildContext, options: RebuildOptions): Promise<void> {
    const { completeness } = this.#deps;
    const from = completeness.now();
    await rebuildIndex(context, options);
    if (context.hasUnreadable) return;
    this.#finishedCount++;
    completeness.noteRegistered(from);
  }
}
