/**
 * Builds a coarser subsample (a weighted random selection of each row's samples) from a finer one.
 * If each row drew its samples by itself, the errors of all rows would add up. Instead, each row
 * draws 32 times the samples that it wants, and we halve them five times.
 *
 * Halving an odd count needs rounding, so each such count gets two partners: a neighbor in its row,
 * and one in the order of the flame graph. If a count is rounded up, its partners are rounded down.
 * For example, the counts 3 and 5 of a row become 2 and 2, or 1 and 3. Every row thus keeps exactly
 * half, and a node of an unfiltered graph is off by about one sample, however large it is. Compare
 * Cohen, Cormode and Duffield, "Structure-Aware Sampling" (2011).
 */
import { heap } from "@hearth/columns";
import { PairInterner, PrefixTree, stableMix, type Symbols } from "@hearth/symbols";
import { depthFirst, renumbered } from "../depth-first.ts";
import {
  EPSILON,
  retainedCountOf,
  sampleSystematically,
  type RetainedSamples,
  seedOf,
  sequence,
  sortedBy,
  sumOf,
} from "./retained-samples.ts";

const HALVINGS = 5;

/** Queries rarely select a whole dataset, so errors must cancel within windows this long. */
const WINDOW_MS = 20 * 60_000;

/** Downsampling needs the time and the profile type of each row. */
export interface DownsampledRows {
  readonly timeMs: Float64Array;
  /** The number of each row's profile type. */
  readonly type: Uint32Array;
}

/**
 * Returns an unbiased sample of `retained`.
 *
 * @param samplingIntervals - for each profile type, the value that one sample should stand for. A
 *   row whose samples already stand for more keeps as many as it has.
 */
export function downsample(
  retained: RetainedSamples,
  symbols: Symbols,
  rows: DownsampledRows,
  samplingIntervals: readonly number[],
): RetainedSamples {
  const { first, stack } = retained;
  const drawn = retained.weight.slice();
  const samplingInterval = new Float64Array(rows.type.length);
  const [windows, ordinals] = [new PairInterner(), new Uint32Array(samplingIntervals.length)];
  const [windowOf, seeds] = [new Uint32Array(stack.length), new Int32Array(stack.length)];
  for (let row = 0; row < samplingInterval.length; row++) {
    const [start, end, type] = [first[row]!, first[row + 1]!, rows.type[row]!];
    if (start === end) continue;
    const values = drawn.subarray(start, end);
    const total = sumOf(values);
    const available = Math.max(1, Math.floor((total / retained.samplingInterval[row]!) * (1 + EPSILON)));
    const count = Math.min(available, retainedCountOf(total, samplingIntervals[type]!));
    const seed = stableMix(seedOf(rows, row, ordinals[type]!++), count);
    sampleSystematically(values, total, count * 2 ** HALVINGS, seed);
    samplingInterval[row] = total / count;
    windowOf.fill(windows.intern(type, (rows.timeMs[row]! / WINDOW_MS) >>> 0), start, end);
    for (let i = start; i < end; i++) seeds[i] = stableMix(seed, i - start);
  }

  const counts = new Uint32Array(drawn);
  let byRow = withSamples(sequence(stack.length), counts);
  let byTree = sortedBy(sortedBy(byRow, renumbered(stack, treeRanks(symbols), heap)), windowOf);
  const partners = { inRow: new Uint32Array(stack.length), inTree: new Uint32Array(stack.length) };
  for (let round = 0; round < HALVINGS; round++) {
    pairOddCounts(byRow, counts, partners.inRow);
    pairOddCounts(byTree, counts, partners.inTree);
    halve(byRow, counts, partners, (entry) => (seeds[entry]! >>> round) & 1);
    [byRow, byTree] = [withSamples(byRow, counts), withSamples(byTree, counts)];
  }

  const kept = { first: new Uint32Array(first.length), weight: new Float64Array(byRow.length) };
  for (let row = 0, at = 0; row < samplingInterval.length; kept.first[++row] = at)
    for (; at < byRow.length && byRow[at]! < first[row + 1]!; at++)
      kept.weight[at] = counts[byRow[at]!]! * samplingInterval[row]!;
  return { ...kept, stack: renumbered(byRow, stack, heap), samplingInterval, frameless: retained.frameless };
}

/** Removes the entries without samples, in place. */
function withSamples(entries: Uint32Array, counts: Uint32Array): Uint32Array {
  let kept = 0;
  for (let i = 0; i < entries.length; i++) if (counts[entries[i]!]! > 0) entries[kept++] = entries[i]!;
  return entries.subarray(0, kept);
}

/** Every row has an even number of samples, so no pair crosses the end of a row or of a window. */
function pairOddCounts(order: Uint32Array, counts: Uint32Array, partners: Uint32Array): void {
  let single = -1;
  for (let i = 0; i < order.length; i++) {
    const entry = order[i]!;
    if (counts[entry]! % 2 === 0) continue;
    if (single < 0) single = entry;
    else {
      partners[entry] = single;
      partners[single] = entry;
      single = -1;
    }
  }
}

/**
 * Going from an odd count to its partner in the tree, then to that one's partner in the row, and so
 * on, leads back to the start. Along each such cycle, counts are rounded up and down alternately.
 */
function halve(
  entries: Uint32Array,
  counts: Uint32Array,
  { inRow, inTree }: Record<"inRow" | "inTree", Uint32Array>,
  coinOf: (entry: number) => number,
): void {
  for (let i = 0; i < entries.length; i++) {
    const start = entries[i]!;
    const change = 2 * coinOf(start) - 1;
    for (let entry = start; counts[entry]! % 2 === 1; entry = inRow[inTree[entry]!]!) {
      counts[entry]! += change;
      counts[inTree[entry]!]! -= change;
    }
    counts[start]! >>>= 1;
  }
}

/** Ranks the stack traces in depth-first order of the call tree of function names. */
function treeRanks(symbols: Symbols): Uint32Array {
  const {
    stacktraces,
    functions,
    lines,
    locations: { firstLine },
  } = symbols;
  const tree = new PrefixTree(stacktraces.parent.length);
  const nodeOf = new Uint32Array(stacktraces.parent.length);
  for (let i = 1; i < nodeOf.length; i++) {
    const location = stacktraces.location[i]!;
    let line = firstLine[location + 1]!;
    let node = nodeOf[stacktraces.parent[i]!]!;
    // Odd frame numbers stand for locations without a name, and even ones for function names.
    if (line === firstLine[location]) node = tree.child(node, 2 * location + 1);
    while (line > firstLine[location]!)
      node = tree.child(node, 2 * functions.name[lines.functionIndex[--line]!]!);
    nodeOf[i] = node;
  }
  const nodes = { parent: tree.parent.subarray(0, tree.count), location: tree.frame };
  return renumbered(nodeOf, depthFirst({ ...symbols, stacktraces: nodes }, heap).numbers, heap);
}
