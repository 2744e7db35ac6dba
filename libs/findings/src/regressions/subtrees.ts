/*
 * Each stack is charged to a *cost center*, usually its deepest own function (one of the
 * application, not of a library). That hides three kinds of change:
 * - In large, flat code, many small functions grow under one caller, and pass for load.
 * - A library function that many own functions call adds a little to each of them.
 * - If one cost center is most of the program, nothing is left to compare it with.
 * In each case, some function has changed more clearly, with its callees, than any cost center. We
 * make its stacks a cost center of their own, a *subtree*. Subtrees are chosen by their totals, and
 * then tested like any cost center.
 *
 * The *load* is the work of the newer side B, divided by that of the older side A.
 */
import { largest } from "@hearth/analysis/statistics";

import { MAX_COMPARABLE_SHARE, MAX_UNCHANGED_Z, MIN_DOMINATING_SHARE, NOISE_FLOOR } from "../thresholds.ts";
import {
  type Attribution,
  type CallNames,
  isOwnOrLibrary,
  type CostItem,
  RUNTIME,
  costCentersByNode,
} from "./attribution.ts";
import { CallSums, gainOf, masked, nodesUnder, oriented } from "./call-sums.ts";
import type { Layout, Sides } from "./row-table.ts";
import { angleChange } from "./shares.ts";

/** Each round takes a few passes over the tree, and sets aside one cost center or subtree. */
const MAX_ROUNDS = 12;

/** Only this many of the functions that moved most are examined in each round. */
const MAX_CANDIDATES = 50;

/** A change in some code's share of the total. `direction` is 1 for a rise, and -1 for a fall. */
interface Move {
  /** A cost center, or a function. */
  readonly id: number;
  readonly direction: number;
  /** The size of the move in standard errors, adjusted to break ties. */
  readonly score: number;
}

/**
 * Adds the subtrees to an attribution.
 *
 * @param self - the self value of each node of the function tree.
 * @param expectedLoad - the new work divided by the old, if nothing else is known. It only breaks
 *   ties.
 */
export function addSubtrees(
  attribution: Attribution,
  self: Sides<Float64Array>,
  rows: Layout,
  expectedLoad: number,
): Attribution {
  const { centerCount } = attribution;
  const centerOf = costCentersByNode(attribution);
  let kept = masked(self, (node) => centerOf[node] !== RUNTIME);
  const subtrees = new Map<number, CallNames>();
  const subtreeOf = new Uint32Array(centerOf.length);
  for (let round = 0; round < MAX_ROUNDS; round++) {
    const sums = new CallSums(attribution, kept);
    if (sums.total.a === 0 || sums.total.b === 0) break;
    const moveOf = moveFinder(sums.total, rows, expectedLoad);
    const byCenter = sumByCostCenter(kept, centerOf, centerCount);
    const costCenter = largest(
      byCenter.flatMap((values, id) => moveOf(id, values)),
      ({ score }) => score,
    );
    const moves = sums.names
      .flatMap((name) => (isOwnOrLibrary(attribution, name) ? moveOf(name, sums.of(name)) : []))
      .filter(({ score }) => score > (costCenter?.score ?? 0))
      .sort((x, y) => y.score - x.score);
    const found = firstRealMove(attribution, kept, moves.slice(0, MAX_CANDIDATES));
    if (!found) {
      if (!costCenter) break;
      kept = masked(kept, (node) => centerOf[node] !== costCenter.id);
      continue;
    }
    const isUnder = nodesUnder(attribution, new Set([found.call.callee]));
    const inside = masked(kept, (node) => isUnder[node] === 1);
    const dominant = dominantCenterOf(attribution, sumByCostCenter(inside, centerOf, centerCount), found);
    // An own function stays the cost center, unless own code above it changed far more clearly.
    const isDominated =
      dominant !== undefined &&
      byCenter[dominant]!.a <= MAX_COMPARABLE_SHARE * sums.total.a &&
      (attribution.index.origins[found.id] !== "own" ||
        moveOf(dominant, byCenter[dominant]!).some(
          ({ score }) => score >= MIN_DOMINATING_SHARE * found.score,
        ));
    if (isDominated) {
      kept = masked(kept, (node) => centerOf[node] !== dominant);
      continue;
    }
    const subtree = centerCount + subtrees.size;
    subtrees.set(subtree, found.call);
    for (let node = 1; node < subtreeOf.length; node++)
      if (inside.a[node]! + inside.b[node]! > 0) subtreeOf[node] = subtree;
    kept = masked(kept, (node) => isUnder[node] === 0);
  }
  return subtrees.size === 0 ? attribution : withSubtrees(attribution, subtrees, subtreeOf);
}

/** Returns a function that gives the move of some code against all the rest, if it is notable. */
function moveFinder(total: Sides<number>, rows: Layout, expectedLoad: number) {
  const error = Math.sqrt(NOISE_FLOOR ** 2 + rows.a.sampleValue / total.a + rows.b.sampleValue / total.b);
  return (id: number, values: Sides<number>): Move[] => {
    const z = angleChange(values, total) / error;
    if (Math.abs(z) <= MAX_UNCHANGED_Z) return [];
    if (Math.min(values.a / total.a, values.b / total.b) > MAX_COMPARABLE_SHARE) return [];
    // If this code gained share, the rest lost as much, so `z` cannot tell which of them changed.
    // We prefer the one whose cost per second has changed more.
    const surprise = (a: number, b: number): number => Math.abs(Math.log(b / a / expectedLoad));
    const isSteadier = surprise(values.a, values.b) < surprise(total.a - values.a, total.b - values.b);
    return [{ id, direction: Math.sign(z), score: Math.abs(z) * (isSteadier ? 0.9 : 1) }];
  };
}

function sumByCostCenter(
  self: Sides<Float64Array>,
  centerOf: Uint32Array,
  centerCount: number,
): Sides<number>[] {
  const sums = Array.from({ length: centerCount }, () => ({ a: 0, b: 0 }));
  for (let node = 1; node < centerOf.length; node++) {
    sums[centerOf[node]!]!.a += self.a[node]!;
    sums[centerOf[node]!]!.b += self.b[node]!;
  }
  return sums;
}

interface RealMove extends Move {
  readonly call: CallNames;
  /** The load, measured by all other code. For a fall it is inverted, as the sides are swapped. */
  readonly load: number;
}

/** Skips the functions whose cost has only moved, as it does with renaming and inlining. */
function firstRealMove(
  attribution: Attribution,
  kept: Sides<Float64Array>,
  moves: readonly Move[],
): RealMove | undefined {
  const byDirection = new Map<number, CallSums>();
  for (const move of moves) {
    const { id, direction } = move;
    const sums = byDirection.get(direction) ?? new CallSums(attribution, oriented(kept, direction));
    byDirection.set(direction, sums);
    const loadWithout = ({ a, b }: Sides<number>): number => (sums.total.b - b) / (sums.total.a - a);
    const load = loadWithout(sums.of(id));
    if (!(load > 0 && load < Infinity) || sums.hasTakenOver(id, load)) continue;
    const path = sums.pathTo(id, load);
    const caller = sums.of(sums.oldCallerOn(path));
    const outside = loadWithout(caller);
    // If the cost has only moved here from elsewhere under the same caller, that caller has not
    // gained. We cannot tell for a caller that is most of the program.
    const isFollowed =
      caller.a > MIN_DOMINATING_SHARE * sums.total.a ||
      gainOf(caller, outside) >= gainOf(path[0]!, outside) / 2;
    if (isFollowed) return { ...move, call: sums.callOn(path), load };
  }
  return undefined;
}

/** Returns the cost center of the own function that causes most of a move, if there is one. */
function dominantCenterOf(
  { costItems, index }: Attribution,
  byCenter: readonly Sides<number>[],
  { direction, load }: RealMove,
): number | undefined {
  const gains = byCenter.map((values) => gainOf(oriented(values, direction), load));
  const costCenter = largest(gains.keys(), (each) => gains[each]!)!;
  const isOwn =
    index.origins[costItems.find((costItem) => costItem.costCenter === costCenter)!.name] === "own";
  const gain = gains.reduce((total, each) => total + each, 0);
  return isOwn && gains[costCenter]! >= MIN_DOMINATING_SHARE * gain ? costCenter : undefined;
}

/** Moves stacks into their subtrees, where they stay divided by caller and callee (cost items). */
function withSubtrees(
  attribution: Attribution,
  subtrees: Attribution["subtrees"],
  subtreeOf: Uint32Array,
): Attribution {
  const costItems: CostItem[] = [...attribution.costItems];
  const moved = new Map<number, number>();
  const costItemOf = attribution.costItemOf.map((costItem, node) => {
    const costCenter = subtreeOf[attribution.functions.nodeOf[node]!]!;
    if (costCenter === 0) return costItem;
    const key = costCenter * attribution.costItems.length + costItem;
    if (!moved.has(key)) moved.set(key, costItems.push({ ...costItems[costItem]!, costCenter }) - 1);
    return moved.get(key)!;
  });
  return {
    ...attribution,
    costItems,
    costItemOf,
    subtrees,
    centerCount: attribution.centerCount + subtrees.size,
  };
}
