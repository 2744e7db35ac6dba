import type { DatasetCallTree } from "@hearth/block";
import type { SampleColumns } from "@hearth/profile";
import { sameBytes } from "./select-rows.ts";

/** A function that decides whether to include a sample, or undefined to include all samples. */
export type SamplePredicate = ((sample: number) => boolean) | undefined;

/**
 * Returns a predicate that filters samples by span ID and trace ID. If the selector has both kinds
 * of ID, a sample must match both. If the dataset does not store the requested kind of ID, no
 * sample matches.
 */
export function spanPredicate(
  samples: SampleColumns,
  selector: { spanIds: readonly Uint8Array[]; traceIds: readonly Uint8Array[] },
): SamplePredicate {
  const bySpan = idPredicate(samples.spanId, selector.spanIds, 8);
  const byTrace = idPredicate(samples.traceId, selector.traceIds, 16);
  if (!bySpan || !byTrace) return bySpan ?? byTrace;
  return (sample) => bySpan(sample) && byTrace(sample);
}

function idPredicate(
  column: Uint8Array | undefined,
  ids: readonly Uint8Array[],
  size: number,
): SamplePredicate {
  if (ids.length === 0) return undefined;
  // Samples without an ID are stored with an all-zero ID. Drop all-zero IDs from the filter so that
  // it never matches those samples.
  const wanted = ids.filter((id) => id.some((byte) => byte !== 0));
  if (!column) return () => false;
  return (sample) => wanted.some((id) => sameBytes(id, 0, column, sample * size, size));
}

/**
 * Finds the nodes at or below a call site, that is, the nodes whose path from the root starts with
 * the function names in `callSite`.
 *
 * @returns a mask with a 1 for each such node, or undefined if `callSite` is empty.
 */
function nodesBelowCallSite(tree: DatasetCallTree, callSite: readonly string[]): Uint8Array | undefined {
  if (callSite.length === 0) return undefined;
  const wanted = callSite.map((name) => new TextEncoder().encode(name));
  const { parent, name, names } = tree;
  /**
   * For each node, how many names in `callSite` match the path from the root to that node, or -1 if
   * the path has diverged from the call site.
   */
  const matched = new Int32Array(parent.length);
  const below = new Uint8Array(parent.length);
  for (let node = 1; node < parent.length; node++) {
    const above = matched[parent[node]!]!;
    if (above === wanted.length || above < 0) {
      matched[node] = above;
    } else {
      const start = names.offsets[name[node]!]!;
      const length = names.offsets[name[node]! + 1]! - start;
      const target = wanted[above]!;
      matched[node] =
        target.length === length && sameBytes(names.bytes, start, target, 0, length) ? above + 1 : -1;
    }
    below[node] = matched[node] === wanted.length ? 1 : 0;
  }
  return below;
}

/**
 * Like {@link nodesBelowCallSite}, but returns a mask indexed by stack trace instead of by node.
 *
 * @param tree - the dataset's call tree, or undefined if the query does not filter by call site.
 */
export function stacktracesBelowCallSite(
  tree: DatasetCallTree | undefined,
  callSite: readonly string[],
): Uint8Array | undefined {
  if (!tree) return undefined;
  const below = nodesBelowCallSite(tree, callSite);
  return below && Uint8Array.from(tree.nodeOf, (node) => below[node]!);
}
