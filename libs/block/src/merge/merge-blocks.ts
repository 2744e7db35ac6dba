import type { ByteSink } from "../byte-sink.ts";
import { BlockMerge, type MergeInput, type MergeResult } from "./block-merge.ts";
import { planMerge } from "./plan-merge.ts";

/**
 * Merges blocks that have the same shard and kind. A merge works in one of three ways:
 *
 * - By default, the merge produces one block per tenant at the next level.
 * - With `deletions.isRewrite`, it copies a single block, leaving out the deleted rows.
 * - With `targetKind`, it combines one tenant's blocks into a single daily or downsampled block.
 *
 * Datasets are merged one at a time, and their samples page by page, so memory depends on the
 * symbols and rows of the largest dataset. Duplicate rows are dropped. The same sources always
 * produce the same IDs and bytes, regardless of their order.
 *
 * The outputs are verified before they are returned. Apart from duplicates from retried pushes and
 * deleted rows, every series must have the same row count, sample count and sums as in the sources.
 * If rows were summed, only the sums have to match.
 *
 * @throws {FaultySourcesError} if any sources are missing or corrupt. The error lists all of them.
 * @throws {InvalidArgumentError} if the sources have different shards or kinds, or cannot be
 *   merged into the requested kind.
 * @throws {InvariantError} if an output does not match its sources.
 * @throws any other error from a reader or sink, or the abort reason if `signal` is aborted.
 * @remarks This function is CPU-bound, so call it in a worker thread.
 */
export async function mergeBlocks<Sink extends ByteSink>(
  input: MergeInput<Sink>,
  signal: AbortSignal,
): Promise<MergeResult<Sink>> {
  const plan = planMerge(
    input.sources.map(({ meta }) => meta),
    input.deletions?.isRewrite,
    input.targetKind,
  );
  const stop = new AbortController();
  try {
    using merge = new BlockMerge(plan, input, AbortSignal.any([signal, stop.signal]));
    return await merge.run();
  } finally {
    // Cancel any read-ahead that is still in flight.
    stop.abort();
  }
}
