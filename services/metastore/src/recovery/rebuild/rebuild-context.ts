import { create } from "@bufbuild/protobuf";
import { contentDigestOf, decodeBlockMeta } from "@hearth/block";
import { UnavailableError } from "@hearth/errors";
import { blockObjectKey, type ObjectStore } from "@hearth/object-store";
import {
  type RebuildIndexResponse,
  RebuildIndexResponse_ProblemSchema,
  RebuildIndexResponseSchema,
} from "@hearth/proto/hearth/metastore/v1";
import { type Clock, type Random, scaledLimit, Semaphore, type Stepwise, TimeSlicer } from "@hearth/runtime";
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
import type { Cutoffs } from "../../leader/retention/cutoffs.ts";
import type { MetastoreState } from "../../state/metastore-state.ts";
import type { Completeness } from "../completeness.ts";

export interface RebuildDeps {
  readonly objectStore: Pick<ObjectStore, "getRange" | "head" | "list">;
  readonly state: () => MetastoreState;
  /** Returns the Raft term of this node. */
  readonly term: () => number;
  readonly completeness: Completeness;
  readonly proposer: Pick<CommandProposer, "record">;
  readonly registry: Pick<BlockRegistry, "register">;
  readonly cutoffs: Pick<Cutoffs, "readPastExpiry">;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Pick<Logger, "error" | "info" | "warn">;
}

/** docs/operations/backup-and-recovery.md says what an operator can do about each kind. */
export type ProblemKind = ObjectRejectionKind | "missing" | "overlapping";

const MAX_NAMED_PROBLEMS = 100;
/** This keeps a Raft command quick to apply, and small even if each decision lists many blocks. */
const DECISIONS_PER_COMMAND = 100;
/** The memory for what we have read and will need again. `entry` is the overhead of each item. */
const KEPT_BYTES = { metadata: 32 << 20, digests: 16 << 20, entry: 300 };

/**
 * The state that the steps of one index rebuild share. It reads blocks from the bucket, records
 * decisions in the Raft log, and collects the report.
 */
export class RebuildContext {
  readonly deps: RebuildDeps;
  readonly report: RebuildIndexResponse;
  readonly signal: AbortSignal;
  /** The highest fencing token in the blocks that were read. */
  lastToken = 0;
  /** Whether objects may be left that the index doesn't know, and that nothing replaces. */
  hasLeftovers = false;
  /** The objects that could not be read. */
  readonly unreadable: BlockRef[] = [];
  /** The Raft term in which the rebuild began. */
  readonly term: number;
  /** The IDs of the rollups that the index did not know. */
  readonly foundRollups = new Set<string>();
  readonly #metadata = new Kept<Uint8Array>(scaledLimit(KEPT_BYTES.metadata));
  readonly #digests = new Kept<string>(scaledLimit(KEPT_BYTES.digests));
  readonly #slicer: TimeSlicer;
  readonly #reads = new Semaphore(CONCURRENT_META_READS);

  constructor(deps: RebuildDeps, report: RebuildIndexResponse, signal: AbortSignal) {
    this.deps = deps;
    this.report = report;
    this.signal = signal;
    this.term = deps.term();
    this.#slicer = new TimeSlicer(deps.clock);
  }

  get hasUnreadable(): boolean {
    return "unreadable" in this.report.problemCounts;
  }

  /** Returns a context for a plan that the full pass repeats, so that nothing is reported twice. */
  trial(): RebuildContext {
    const logger = { info() {}, warn() {}, error() {} };
    return new RebuildContext({ ...this.deps, logger }, create(RebuildIndexResponseSchema), this.signal);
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
    const key = blockObjectKey(block);
    const metaBytes = this.#metadata.get(key);
    const fetch = () => readBlock(this.deps, { key, sizeBytes: block.sizeBytes }, this.signal);
    await this.pass();
    if (metaBytes) return { type: "read", key, meta: decodeBlockMeta(metaBytes), metaBytes };
    const outcome = await this.#reads.run(fetch, this.signal);
    expectSupported(outcome);
    if (outcome.type === "rejected" && outcome.rejection.kind === "unreadable") this.unreadable.push(block);
    if (outcome.type !== "read") return outcome;
    const { meta } = outcome;
    this.lastToken = Math.max(this.lastToken, meta.origin?.lineage?.token ?? 0);
    // We copy the bytes, since they may be a small part of a larger read.
    this.#metadata.add(key, new Uint8Array(outcome.metaBytes));
    if (meta.kind.type !== "segment" && meta.kind.type !== "rollup")
      this.#digests.add(block.id, contentDigestOf(meta, meta.tenant));
    await this.pass();
    return outcome;
  }

  /** Makes room for other metadata. Call this when a block will not be read again. */
  release(block: BlockRef): void {
    this.#metadata.delete(blockObjectKey(block));
  }

  /** Returns a merged block's `contentDigestOf`, or undefined if its metadata cannot be read. */
  async digestOf(block: BlockRef): Promise<string | undefined> {
    const known = this.#digests.get(block.id);
    if (known !== undefined) return known;
    const outcome = await this.read(block);
    this.release(block);
    return outcome.type === "read" ? contentDigestOf(outcome.meta, block.tenant) : undefined;
  }

  /** Reads metadata a second time, from the bucket if there was no room to keep it. */
  async readAgain(block: BlockRef): Promise<ReadBlock> {
    const outcome = await this.read(block);
    if (outcome.type === "read") return outcome;
    throw new UnavailableError(`a block can no longer be read: key=${blockObjectKey(block)}`);
  }

  /** @throws {UnavailableError} if another leader may have changed the index since we began. */
  expectSameTerm(): void {
    if (this.deps.term() !== this.term) throw new UnavailableError("the leader changed during the rebuild");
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

/**
 * A map that takes no more values once it is full. A cache that evicts the oldest would never have
 * a hit, because the blocks are read again in the same order.
 */
class Kept<Value extends { readonly length: number }> {
  readonly #values = new Map<string, Value>();
  #freeBytes: number;

  constructor(limitBytes: number) {
    this.#freeBytes = limitBytes;
  }

  get(key: string): Value | undefined {
    return this.#values.get(key);
  }

  add(key: string, value: Value): void {
    const sizeBytes = value.length + KEPT_BYTES.entry;
    if (this.#values.has(key) || sizeBytes > this.#freeBytes) return;
    this.#values.set(key, value);
    this.#freeBytes -= sizeBytes;
  }

  delete(key: string): void {
    const value = this.#values.get(key);
    if (value !== undefined) this.#freeBytes += value.length + KEPT_BYTES.entry;
    this.#values.delete(key);
  }
}
