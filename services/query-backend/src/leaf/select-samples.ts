import type { DatasetCallTree } from "@hearth/block";
import type { SeriesIndex } from "@hearth/labels";
import { sameBytes } from "./select-rows.ts";

/** A function that decides whether to include a sample, or undefined to include all samples. */
export type SamplePredicate = ((sample: number) => boolean) | undefined;

/**
 * Returns a predicate that passes the samples with one of the given span or trace IDs.
 *
 * @param column - the ID of each sample, or undefined if the dataset has no such IDs.
 */
export function idPredicate(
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
 * Finds the series in which one of the labels `names` spells one of the `ids`.
 *
 * @returns a mask with a 1 for each such series, or undefined if no series has any of the labels.
 */
export function seriesWithIds(
  index: SeriesIndex,
  names: readonly string[],
  ids: readonly Uint8Array[],
): Uint8Array | undefined {
  const columns = index.columns.filter(({ name }) => names.includes(name));
  if (columns.length === 0 || ids.length === 0) return undefined;
  const wanted = new Set(ids.filter((id) => id.some(Boolean)).map((id) => Buffer.from(id).toString("hex")));
  const mask = new Uint8Array(index.count);
  for (const { values, valueOf } of columns) {
    const isWanted = [false, ...values.map((value) => wanted.has(value.replaceAll("-", "").toLowerCase()))];
    for (let series = 0; series < mask.length; series++) if (isWanted[valueOf[series]!]) mask[series] = 1;
  }
  return mask;
}

/**
 * Finds the nodes at or below a call site, that is, the nodes whose path from the root starts with
 * the function names in `callSite`.
 *
 * @returns a mask with a 1 for each such node.
 */
function nodesBelowCallSite(tree: DatasetCallTree, callSite: readonly string[]): Uint8Array {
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
 * @param trees - the dataset's call trees, or undefined if the query does not filter by call site.
 */
export function stacktracesBelowCallSite(
  trees: readonly DatasetCallTree[] | undefined,
  callSite: readonly string[],
): Uint8Array | undefined {
  if (!trees || callSite.length === 0) return undefined;
  const mask = new Uint8Array(trees.reduce((count, { nodeOf }) => count + nodeOf.length, 0));
  let stacktrace = 0;
  for (const tree of trees) {
    const below = nodesBelowCallSite(tree, callSite);
    for (const node of tree.nodeOf) mask[stacktrace++] = below[node]!;
  }
  return mask;
}
