import type { TimeSpan } from "@hearth/block";
import { type Stepwise, ulidTimeMs } from "@hearth/runtime";
import type { BlockRef } from "../../block-index/block-ref.ts";
import { arrivalsOf, type IndexGap, joinSpans, percentOf } from "../completeness.ts";
import type { RebuildContext } from "./rebuild-context.ts";

/** Tells `Completeness` which profiles the index still lacks during a rebuild. */
export class RebuildProgress {
  readonly #run: RebuildContext;
  /** Segments, and merged blocks, add profiles only if their IDs have at least these times. */
  readonly #newAfterMs: { readonly segment: number; readonly merged: number };
  /** For each shard, the time in which the profiles of its unregistered objects arrived. */
  readonly #gaps = new Map<number, TimeSpan | undefined>();
  #objectCount = 0;

  constructor(context: RebuildContext) {
    this.#run = context;
    const { trustedUntilMs, completeUntilMs } = context.deps.completeness;
    this.#newAfterMs = { segment: Math.min(trustedUntilMs, completeUntilMs), merged: trustedUntilMs };
  }

  /** @param differences - the blocks in which the index and the bucket differ, by shard. */
  async start(differences: ReadonlyMap<number, readonly BlockRef[]>): Promise<void> {
    for (const [shard, blocks] of differences) {
      this.#objectCount += blocks.length;
      await this.update(shard, blocks);
    }
    const { completeness } = this.#run.deps;
    completeness.noteGap({ ...completeness.now(), term: this.#run.term }, () => this.#gap());
  }

  gapOf(shard: number): TimeSpan | undefined {
    return this.#gaps.get(shard);
  }

  /** Notes that only `blocks` and the unreadable objects are left to do in a shard. */
  async update(shard: number, blocks: readonly BlockRef[]): Promise<void> {
    const unreadable = this.#run.unreadable.filter((block) => block.shard === shard);
    this.#gaps.set(shard, await this.#run.compute(this.#arrivalsOfNew(blocks.concat(unreadable))));
  }

  *#arrivalsOfNew(blocks: readonly BlockRef[]): Stepwise<TimeSpan | undefined> {
    const { compaction, index } = this.#run.deps.state();
    let span: TimeSpan | undefined;
    for (const block of blocks) {
      yield;
      const newAfterMs = this.#newAfterMs[block.kind.type === "segment" ? "segment" : "merged"];
      // Queries already warn about a block that was left out.
      const isNew = !index.has(block.id) && !compaction.leftOut.get(block.id);
      if (isNew && ulidTimeMs(block.id) >= newAfterMs) span = joinSpans(span, arrivalsOf([block]));
    }
    return span;
  }

  #gap(): IndexGap {
    const { deps, report } = this.#run;
    const { completeUntilMs } = deps.completeness;
    const span = [...this.#gaps.values()].reduce(joinSpans, undefined);
    // Each object is read once to plan, and then registered or discarded.
    const done = percentOf(report.read + report.added + report.discarded, 2 * this.#objectCount);
    return {
      ...(span ?? { startMs: completeUntilMs, endMs: completeUntilMs }),
      reason: `the metastore is rebuilding its index from the bucket (${done} done)`,
    };
  }
}
