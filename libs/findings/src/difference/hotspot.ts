/*
 * Finds the hotspot: the function under which the difference between two profiles lies. Every
 * caller of that function includes the difference too, but also the ordinary work. So we look for
 * the function whose share of the difference most exceeds its usual share, and take the deepest of
 * those that score about as well.
 *
 * Say that `serve` normally has 90% of the CPU time, and `export` below it has 5%. If both have 95%
 * of a spike, `export` exceeds its usual share by 90 points, and `serve` by only 5.
 */
import {
  type FunctionSums,
  libraryOf,
  nodeTotals,
  parseFunctionName,
  sourceFileOf,
  sumFunctions,
  selfByFunctionNode,
} from "@hearth/analysis";
import { largest, sum } from "@hearth/analysis/statistics";

import { type Attribution, isOwnOrLibrary } from "../regressions/attribution.ts";
import { nodesUnder, oriented } from "../regressions/call-sums.ts";
import { mapSides, type Sides } from "../regressions/row-table.ts";
import type { SourceLine } from "../regressions/finding.ts";
import { MIN_CHANGE } from "../thresholds.ts";

/** The JSON form of `hearth.v1.Hotspot`, which documents the fields. */
export interface Hotspot extends SourceLine, Sides<number> {
  readonly callee: string;
  readonly callers: readonly string[];
}

export interface ComparedTree {
  readonly attribution: Attribution;
  /** The self value of each node of `attribution.lines`. Each compared side may have any scale. */
  readonly self: Sides<Float64Array>;
  readonly isGauge: boolean;
}

/** A hotspot has at least this share of the difference, and for a rate beyond its usual share. */
const MIN_SHARE = 0.25;
/**
 * For a gauge such as the heap, it is enough to exceed the usual share by this much, and the largest
 * gain wins. That is because an old leak is most of the heap on both sides, and more load cannot
 * explain a heap's growth.
 */
const MIN_GAUGE_EXCESS = 0.01;
/** The hotspot needs `NEARLY_ALL` of the best score, and its outermost caller needs `ALL`. */
const NEARLY_ALL = 0.8;
const ALL = 0.97;
const MAX_CALLERS = 2;

/** Returns the hotspot with its level on each side, or undefined if no function stands out. */
export function findHotspot(tree: ComparedTree, levels: Sides<number>): Hotspot | undefined {
  const { attribution } = tree;
  const { functions, index } = attribution;
  const self = mapSides(tree.self, (values, key) => {
    const factor = levels[key] / (sum(values) || 1);
    return values.map((value) => value * factor);
  });
  const byNode = mapSides(self, (values) => selfByFunctionNode(functions, values));
  const sums = mapSides(byNode, (values) => sumFunctions(index, values));
  // A thread that begins to wait leaves the wall time as it was, so a function's rise counts even
  // if the total has not risen. But if threads have only become idle, what matters is the work that
  // they no longer do.
  const idle = mapSides(byNode, (values) => sum(values.filter((_, node) => index.idleFrameOf[node] !== 0)));
  const isFreed = idle.b - idle.a > Math.max(NEARLY_ALL * largestGain(sums), 2 * (levels.b - levels.a));
  const direction = !isFreed && largestGain(sums) >= 2 * (levels.a - levels.b) ? 1 : -1;
  const gains = byNode.b.map((value, node) => direction * (value - byNode.a[node]!));
  const depths = meanDepths(attribution, nodeTotals(functions.parent, gains));
  const scores = scoresOf(tree, oriented(sums, direction));
  const deepestOf = (names: readonly number[]) => largest(names, (each) => depths[each]!);
  // We prefer to name own code, which people can change. Mere middleware doesn't count, because
  // `index.pairs` has no caller for it.
  const ownGain = sum(gains.filter((_, node) => index.pairs[index.pairOf[node]!]?.caller));
  const prefersOwn = ownGain >= largestGain(oriented(sums, direction)) / 2;
  const leaders = leadersOf(scores, NEARLY_ALL);
  const own = leaders.filter((each) => prefersOwn && index.origins[each] === "own");
  const name = deepestOf(own.length > 0 ? own : outsideOfInnermost(attribution, leaders, deepestOf(leaders)));
  if (name === undefined) return undefined;

  const isUnder = nodesUnder(attribution, new Set([name]));
  const below = sumFunctions(
    index,
    gains.map((gain, node) => gain * isUnder[node]!),
  );
  const isOnPath = (each: number): boolean => below.totalByName[each]! > below.total / 2;
  const callees = [...functions.names.keys()]
    .filter((each) => isOnPath(each) && depths[each]! > depths[name]!)
    .sort((x, y) => depths[x]! - depths[y]!);
  // The inner workings of another package say less than the call that enters it.
  const home = packageOf(attribution, name);
  const callee =
    callees.findLast((each) => isOwnOrLibrary(attribution, each) && packageOf(attribution, each) === home) ??
    callees.find((each) => isOwnOrLibrary(attribution, each)) ??
    callees[0];
  // The hotspot may be a general helper. A caller with a better score tells what it was working
  // for.
  const entry = deepestOf(leadersOf(scores, ALL).filter(isOnPath)) ?? name;
  const above = [...functions.names.keys()]
    .filter((each) => isOnPath(each) && depths[each]! < depths[name]!)
    .sort((x, y) => depths[x]! - depths[y]!);
  return {
    callers: tellingCallers(attribution, above, entry).map((each) => functions.names[each]!),
    ...lineOf(attribution, oriented(self, direction), name),
    callee: callee === undefined ? "" : functions.names[callee]!,
    ...mapSides(sums, ({ totalByName }) => totalByName[name]!),
  };
}

/**
 * Picks the callers that an explanation shows: `entry`, and the nearest ones that have a name. Own
 * code comes before libraries.
 */
function tellingCallers(attribution: Attribution, callers: readonly number[], entry: number): number[] {
  const { functions, index } = attribution;
  const isNamed = (name: number): boolean => !/^[<({]/u.test(parseFunctionName(functions.names[name]!).short);
  const named = callers.filter((name) => isOwnOrLibrary(attribution, name) && isNamed(name));
  const nearest = preferring(named, (name) => index.origins[name] === "own").toReversed();
  const ranked = [...new Set([...callers.filter((name) => name === entry), ...nearest])];
  return ranked.slice(0, MAX_CALLERS).sort((x, y) => callers.indexOf(x) - callers.indexOf(y));
}

/** Scores the functions that could explain a rise from A to B. */
function scoresOf({ attribution, isGauge }: ComparedTree, sums: Sides<FunctionSums>): Map<number, number> {
  const { functions, index } = attribution;
  const { a, b } = sums;
  const whole = Math.max(b.total - a.total, largestGain(sums));
  const gainOf = (name: number): number => b.totalByName[name]! - a.totalByName[name]!;
  const excessOf = (name: number): number => gainOf(name) / whole - a.totalByName[name]! / (a.total || 1);
  const large = [...functions.names.keys()].filter(
    (name) => gainOf(name) > Math.max(MIN_SHARE * whole, MIN_CHANGE * b.total),
  );
  const gainsByCaller = new Map<string, number>();
  for (const [i, { caller }] of index.pairs.entries())
    gainsByCaller.set(caller, (gainsByCaller.get(caller) ?? 0) + b.byPair[i]! - a.byPair[i]!);
  const isCharged = (name: number): boolean =>
    (gainsByCaller.get(functions.names[name]!) ?? 0) >= NEARLY_ALL * whole;

  const unusual = large.filter((name) => excessOf(name) >= (isGauge ? MIN_GAUGE_EXCESS : MIN_SHARE));
  // A function that has always been most of the program cannot exceed its share by much.
  if (unusual.length === 0) return new Map(large.filter(isCharged).map((name) => [name, 1]));
  const isMinor = (name: number): boolean => a.totalByName[name]! < NEARLY_ALL * a.total;
  const candidates = preferring(isGauge ? [...unusual, ...large.filter(isMinor)] : unusual, (name) =>
    isOwnOrLibrary(attribution, name),
  );
  return new Map(candidates.map((name) => [name, isGauge ? gainOf(name) : excessOf(name)]));
}

/**
 * A cipher's inner loop is always slow, and what has changed is the code that calls it. So this
 * leaves out the package of the `innermost` function, if another library leads there.
 */
function outsideOfInnermost(attribution: Attribution, names: number[], innermost = 0): number[] {
  const inner = packageOf(attribution, innermost);
  return preferring(
    names,
    (name) => attribution.index.origins[name] === "library" && packageOf(attribution, name) !== inner,
  );
}

function packageOf({ index }: Attribution, name: number): string {
  return libraryOf(index.parsedNames[name]!, index.origins[name]!) || index.origins[name]!;
}

function leadersOf(scores: ReadonlyMap<number, number>, fraction: number): number[] {
  const best = largest(scores.values(), (score) => score) ?? 0;
  return [...scores.keys()].filter((name) => scores.get(name)! >= fraction * best);
}

function preferring(names: number[], isPreferred: (name: number) => boolean): number[] {
  return names.some(isPreferred) ? names.filter(isPreferred) : names;
}

function largestGain({ a, b }: Sides<FunctionSums>): number {
  return b.totalByName.reduce((most, value, name) => Math.max(most, value - a.totalByName[name]!), 0);
}

/** Returns how deep each function's outermost calls are, weighted by what they gained. */
function meanDepths({ functions, index }: Attribution, gains: Float64Array): Float64Array {
  const { parent, name, names } = functions;
  const depths = new Uint32Array(parent.length);
  const [sums, weights] = [new Float64Array(names.length), new Float64Array(names.length)];
  for (let node = 1; node < parent.length; node++) {
    depths[node] = depths[parent[node]!]! + 1;
    if (index.isOutermost[node] === 0 || gains[node]! <= 0) continue;
    sums[name[node]!]! += depths[node]! * gains[node]!;
    weights[name[node]!]! += gains[node]!;
  }
  return sums.map((total, each) => total && total / weights[each]!);
}

/** Returns the line of a function that gained most. In a recursion, the innermost call counts. */
function lineOf({ lines, functions }: Attribution, self: Sides<Float64Array>, name: number): SourceLine {
  const frameOf = new Uint32Array(lines.parent.length);
  const byLine = new Map<number, { frame: number; gain: number }>();
  for (let node = 1; node < frameOf.length; node++) {
    const isCall = functions.name[functions.nodeOf[node]!] === name;
    const frame = (frameOf[node] = isCall ? node : frameOf[lines.parent[node]!]!);
    if (frame === 0) continue;
    const line = byLine.get(lines.line[frame]!) ?? { frame, gain: 0 };
    line.gain += self.b[node]! - self.a[node]!;
    byLine.set(lines.line[frame]!, line);
  }
  const [line, { frame }] = largest(byLine, ([, { gain }]) => gain)!;
  const functionName = functions.names[name]!;
  return { functionName, file: sourceFileOf(functionName, lines.files[lines.name[frame]!]!), line };
}
