import { InvalidArgumentError } from "@hearth/errors";

import { kthLargestOf } from "../kth-largest.ts";
import { encodeTree } from "../tree-codec.ts";
import { type Measures, SketchNodes } from "./sketch-nodes.ts";
import { decodeCandidates, decodeSketch, type EncodedSketch, type Candidates } from "./sketch.ts";

/**
 * The responses to one round of requests to the backends. Each is a sketch: the heaviest nodes of a
 * call tree, with bounds on what was left out. See `sketch.ts`.
 */
export interface Round {
  /** A flame graph has one side, and a diff has two. */
  readonly sides: readonly (readonly EncodedSketch[])[];
  /** A node ranks by its largest total on any side, times that side's weight. The default is 1. */
  readonly weights?: readonly number[] | undefined;
  /** The number of nodes in the result, besides ties. At least 1. */
  readonly maxNodes: number;
  /** The limit on the nodes of the result, including ties. */
  readonly maxTiedNodes: number;
  /** Whether to leave out ties beyond that limit, instead of failing. */
  readonly dropsTies?: boolean | undefined;
  /** The candidates for the result, which this round asked the backends to count exactly. */
  readonly candidates?: Candidates | undefined;
}

/**
 * Either what to ask for in the next round, or an encoded tree for each side. Truncating these
 * trees to `maxNodes` gives the same result as truncating the whole trees.
 */
export type RoundResult = { readonly candidates: Candidates } | { readonly trees: readonly Uint8Array[] };

/** Totals are compared as doubles. Those that are this close count as a tie. */
const TOLERANCE = 2 ** -40;
/**
 * A round examines only the children of a node whose hashes lie in a slice of the hash range. A
 * slice's width is its share of that range, and the narrowest has a single hash.
 */
const MIN_WIDTH = 2 ** -32;

/**
 * Adds up the sketches of a round, and finds out whether they determine the largest nodes exactly.
 * The protocol follows TPUT, a distributed top-k algorithm (Cao and Wang, 2004).
 *
 * @throws {InvalidArgumentError} if too many nodes tie for the last place.
 * @throws {DataLossError} if a sketch or the candidates cannot be decoded.
 */
export function mergeRound(round: Round): RoundResult {
  const previous = round.candidates && decodeCandidates(round.candidates);
  const sums = round.sides.map(() => new SketchNodes());
  // All sides get all nodes in the same order, so that they have the same numbers.
  if (previous) for (const sum of sums) sum.addNodes(previous.tree);
  for (const [side, sketches] of round.sides.entries()) {
    for (const encoded of sketches) {
      const sketch = decodeSketch(encoded);
      sums[side]!.add(sketch);
      for (const other of sums.toSpliced(side, 1)) other.addNodes(sketch.tree);
    }
  }
  const measures = sums.map((sum) => sum.measure());
  const ranks = ranksOf(sums, measures, round.weights);
  const before = {
    examinedShares: previous?.examinedShares ?? new Float64Array(0),
    width: round.candidates?.width ?? 1,
  };
  const thresholds = thresholdsOf(ranks.lower, round);
  const { isCandidate, examinedShares, width, isExact } = examine(ranks, thresholds, before);
  if (isExact && thresholds.tieCount > 0 && !round.dropsTies) throw tooManyTies(thresholds.tieCount - 1);
  const trees = sums.map((sum, side) => sum.pick(isCandidate, measures[side]!).tree);
  if (isExact) return { trees: trees.map(encodeTree) };
  const { names, parent, name } = trees[0]!;
  const self = { low: new Float64Array(examinedShares.length), high: undefined };
  const nodes = {
    parent: parent.subarray(0, examinedShares.length),
    name: name.subarray(0, examinedShares.length),
  };
  return {
    candidates: {
      tree: encodeTree({ names, ...nodes, self }),
      examinedShares: new Uint8Array(examinedShares.buffer),
      width,
    },
  };
}

/**
 * For each node: bounds on its total, how much that total may lack, and the most that an unreported
 * child may have. Each is the largest weighted value on any side.
 */
type Ranks = Record<"lower" | "upper" | "maxError" | "maxOmittedChild", Float64Array> & {
  readonly parent: Uint32Array;
};

function ranksOf(
  sums: readonly SketchNodes[],
  measures: readonly Measures[],
  weights: Round["weights"],
): Ranks {
  const { parent, count } = sums[0]!.nodes;
  const largest = (columns: readonly Float64Array[]): Float64Array => {
    const values = new Float64Array(count);
    for (const [side, column] of columns.entries()) {
      const weight = weights?.[side] ?? 1;
      for (let node = 0; node < count; node++) values[node] = Math.max(values[node]!, weight * column[node]!);
    }
    return values;
  };
  return {
    parent,
    lower: largest(measures.map(({ lower }) => lower)),
    upper: largest(measures.map(({ upper }) => upper)),
    maxError: largest(sums.map(({ maxError }) => maxError)),
    maxOmittedChild: largest(sums.map(({ maxOmittedChild }) => maxOmittedChild)),
  };
}

interface Thresholds {
  /** Every node with at least this weighted total must be found. */
  readonly sought: number;
  /** Up to `tieCount` nodes between this total and `sought` are kept too. */
  readonly tied: number;
  readonly tieCount: number;
}

function thresholdsOf(lower: Float64Array, { maxNodes, maxTiedNodes }: Round): Thresholds {
  const last = kthLargestOf(lower.subarray(1), maxNodes);
  const tied = Math.max(Number.MIN_VALUE, last * (1 - TOLERANCE));
  const limit = Math.max(maxNodes, maxTiedNodes);
  if (kthLargestOf(lower.subarray(1), limit + 1) < tied) return { sought: tied, tied, tieCount: 0 };
  // More nodes tie than the result may have. We keep one more than the limit, so that later rounds
  // see the excess too, unless they find heavier nodes that end the tie.
  return { sought: last * (1 + TOLERANCE), tied, tieCount: limit + 1 };
}

function tooManyTies(limit: number): Error {
  return new InvalidArgumentError(
    `too many nodes tie for the last place in the graph: limit=${limit} ` +
      "(follows -query-frontend.max-partial-results-size); lower max_nodes, or match fewer series",
  );
}

interface Search {
  /** For each candidate, the share of its children's hash range that has been examined. */
  readonly examinedShares: Float64Array;
  readonly width: number;
}

/** Finds the nodes that may be in the result, and how far their children have been examined. */
function examine(
  { parent, lower, upper, maxError, maxOmittedChild }: Ranks,
  { sought, tied, tieCount }: Thresholds,
  before: Search,
): Search & { isCandidate: Uint8Array; isExact: boolean } {
  const isCandidate = new Uint8Array(lower.length);
  const examinedShares: number[] = [];
  let [isExact, wasTooWide, tiesLeft] = [true, false, tieCount];
  // Children with the same hash can crowd each other out of every sketch. The only way to make room
  // for them is to make more of them candidates in each round, and to release none meanwhile.
  const isNarrowest = before.width === MIN_WIDTH;
  for (let node = 0; node < lower.length; node++) {
    if (node > 0 && isCandidate[parent[node]!] === 0) continue;
    // If the parent's children are examined again anyway, only those that are surely heavy become
    // candidates.
    const rank = isNarrowest || maxOmittedChild[parent[node]!]! < sought ? upper[node]! : lower[node]!;
    const wasCandidate = node < before.examinedShares.length;
    const isLight = node > 0 && rank < sought && !(lower[node]! >= tied && tiesLeft-- > 0);
    if (isLight && !(isNarrowest && wasCandidate)) continue;
    isCandidate[node] = 1;
    const isClear = maxOmittedChild[node]! < sought;
    const share = wasCandidate
      ? before.examinedShares[node]! + (isClear ? before.width : 0)
      : Number(isClear);
    examinedShares.push(share);
    isExact &&= share >= 1 && maxError[node] === 0;
    wasTooWide ||= wasCandidate && !isClear;
  }
  // If a candidate may still have a heavy omitted child, the backends had to leave out too much of
  // this slice of its children. The next round then tries a narrower slice.
  const width = wasTooWide ? Math.max(MIN_WIDTH, before.width / 4) : Math.min(1, 2 * before.width);
  return { isCandidate, examinedShares: Float64Array.from(examinedShares), width, isExact };
}
