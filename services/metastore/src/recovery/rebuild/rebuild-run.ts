import { create } from "@bufbuild/protobuf";
import { UnavailableError } from "@hearth/errors";
import { blockObjectKey, type ObjectStore } from "@hearth/object-store";
import {
  type RebuildIndexResponse,
  RebuildIndexResponse_ProblemSchema,
} from "@hearth/proto/hearth/metastore/v1";
import { type Clock, type Random, Semaphore, type Stepwise, TimeSlicer } from "@hearth/runtime";
import type { Logger } from "@hearth/telemetry";
import type { BlockRef } from "../../block-index/block-ref.ts";
import {
  expectSupported,
  type ObjectRejectionKind,
  CONCURRENT_META_READS,
  readBlock,
  type ReadBlock,
  type ReadOutcome,
} from "../../bucket/read-block.ts";
import type { Decision } from "../../compaction/decision.ts";
import type { BlockRegistry } from "../../leader/proposals/block-registry.ts";
import type { CommandProposer } from "../../leader/proposals/command-proposer.ts";
import type { MetastoreState } from "../../state/metastore-state.ts";

export interface RebuildDeps {
  readonly objectStore: Pick<ObjectStore, "getRange" | "head" | "list">;
  readonly state: () => MetastoreState;
  /** Returns the Raft term of this node. */
  readonly term: () => number;
  readonly proposer: Pick<CommandProposer, "record">;
  readonly registry: Pick<BlockRegistry, "register">;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

/** docs/operations/backup-and-recovery.md says what an operator can do about each kind. */
export type ProblemKind = ObjectRejectionKind | "missing" | "overlapping" | "doubtful";

const MAX_NAMED_PROBLEMS = 100;
/** This keeps a Raft command quick to apply, and small even if each decision lists many blocks. */
const DECISIONS_PER_COMMAND = 100;

/**
 * The state that the steps of one index rebuild share. It reads blocks from the bucket, records
 * decisions in the Raft log, and collects the report.
 */
export class RebuildRun {
  readonly deps: RebuildDeps;
  readonly report: RebuildIndexResponse;
  readonly signal: AbortSignal;
  /** The highest fencing token in the blocks that were read. */
  lastToken = 0;
  /** Whether objects may be left that the index doesn't know, and that nothing replaces. */
  hasLeftovers = false;
  readonly #term: number;
  readonly #slicer: TimeSlicer;
  readonly #reads = new Semaphore(CONCURRENT_META_READS);

  constructor(deps: RebuildDeps, report: RebuildIndexResponse, signal: AbortSignal) {
    this.deps = deps;
    this.report = report;
    this.signal = signal;
    this.#term = deps.term();
    this.#slicer = new TimeSlicer(deps.clock);
  }

  get hasUnreadable(): boolean {
    return "unreadable" in this.report.problemCounts;
  }

  /** Runs a long computation without blocking the thread. */
  compute<Result>(steps: Stepwise<Result>): Promise<Result> {
    return this.#slicer.finish(steps, this.signal);
  }

  /** Lets other work run if the time slice is used up. */
  pass(): Promise<void> {
    return this.#slicer.yieldIfDue();
  }

  /** @throws {FailedPreconditionError} if the block has a format that this build cannot read. */
  async read(block: BlockRef): Promise<ReadOutcome> {
    const object = { key: blockObjectKey(block), sizeBytes: block.sizeBytes };
    const outcome = await this.#reads.run(() => readBlock(this.deps, object, this.signal), this.signal);
    expectSupported(outcome);
    if (outcome.type === "read")
      this.lastToken = Math.max(this.lastToken, outcome.meta.origin?.lineage?.token ?? 0);
    await this.pass();
    return outcome;
  }

  /**
   * Reads metadata a second time, because holding that of all blocks would take too much memory.
   */
  async readAgain(block: BlockRef): Promise<ReadBlock> {
    const outcome = await this.read(block);
    if (outcome.type === "read") return outcome;
    throw new UnavailableError(`a block can no longer be read: key=${blockObjectKey(block)}`);
  }

  /** @throws {UnavailableError} if another leader may have changed the index since we began. */
  expectSameTerm(): void {
    if (this.deps.term() !== this.#term) throw new UnavailableError("the leader changed during the rebuild");
  }

  /**
   * @throws {UnavailableError} if a decision no longer fits, so that the rebuild must start over.
   */
  async record(decisions: readonly Decision[]): Promise<void> {
    for (let start = 0; start < decisions.length; start += DECISIONS_PER_COMMAND) {
      this.expectSameTerm();
      const batch = decisions.slice(start, start + DECISIONS_PER_COMMAND);
      const [skipped] = (await this.deps.proposer.record(batch, this.signal)).skipped;
      if (skipped) throw new UnavailableError(`the index changed during the rebuild: ${skipped.reason}`);
    }
  }

  noteProblem(problem: { readonly key: string; readonly kind: ProblemKind; readonly reason: string }): void {
    const { problems, problemCounts } = this.report;
    problemCounts[problem.kind] = (problemCounts[problem.kind] ?? 0) + 1;
    if (problems.length >= MAX_NAMED_PROBLEMS) return;
    problems.push(create(RebuildIndexResponse_ProblemSchema, problem));
    this.deps.logger.warn("the rebuild of the index has a problem with an object", { ...problem });
  }
}
