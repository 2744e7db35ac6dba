/*
 * Line numbers shift between versions, so the lines of two versions cannot be compared by number.
 * We align them as a diff would, using the cost of their callees instead of their text.
 */
import { sourceFileOf } from "@hearth/analysis";
import { largest, sum } from "@hearth/analysis/statistics";

import type { Attribution } from "./attribution.ts";
import { mapSides, type Sides } from "./cell-table.ts";
import type { Estimate, FindingCause } from "./finding.ts";

export type Location = Omit<FindingCause, keyof Estimate>;

interface Line {
  readonly number: number;
  /** The line's value in each part of the unit. */
  readonly byPart: Map<number, number>;
  total: number;
}

/** Aligning takes quadratic time, so it considers only this many lines, the most costly ones. */
const MAX_ALIGNED_LINES = 200;

/**
 * Finds the function, callee and line in which a unit changed most.
 *
 * @param self - the value of each node of the line tree, scaled so that the sides are comparable.
 */
export function locateChange(attribution: Attribution, self: Sides<Float64Array>, unit: number): Location {
  const { parts, partOf, functions } = attribution;
  const changes = new Map<number, number>();
  for (const [node, part] of partOf.entries())
    if (parts[part]!.unit === unit)
      changes.set(part, (changes.get(part) ?? 0) + self.b[node]! - self.a[node]!);
  const change = sum([...changes.values()]);
  const [part, partChange] = largest(changes, ([, value]) => Math.sign(change) * value)!;
  const { name, callee } = parts[part]!;
  const lines = mapSides(self, (values) => linesOf(attribution, values, name));
  const functionName = functions.names[name]!;
  // The line must be one of B. If B has none that lost cost, the costly line was removed.
  const line = largest(alignLines(lines), (aligned) => Math.sign(change) * aligned.change);
  return {
    functionName,
    callee: partChange / change >= 0.5 ? callee : "",
    file: sourceFileOf(functionName, functions.files[name]!),
    line: line && line.change / change >= 0.1 ? line.number : 0,
  };
}

/** Returns the lines through which stacks count toward a function, in ascending order. */
function linesOf(
  { lines, functions, index, parts, partOf }: Attribution,
  self: Float64Array,
  name: number,
): Line[] {
  const isInFunction = (node: number): boolean => {
    const other = functions.name[functions.nodeOf[node]!]!;
    // An anonymous function counts toward its caller, and usually is written inside it.
    const isNested = index.owners[other] === "own" && functions.files[other] === functions.files[name];
    return lines.line[node]! > 0 && (other === name || isNested);
  };
  const byNumber = new Map<number, Line>();
  for (const [node, value] of self.entries()) {
    const part = partOf[node]!;
    if (value === 0 || parts[part]!.name !== name) continue;
    let frame = node;
    while (frame !== 0 && parts[partOf[frame]!]!.name === name && !isInFunction(frame))
      frame = lines.parent[frame]!;
    const number = parts[partOf[frame]!]!.name === name ? lines.line[frame]! : 0;
    const line = byNumber.get(number) ?? { number, byPart: new Map<number, number>(), total: 0 };
    line.byPart.set(part, (line.byPart.get(part) ?? 0) + value);
    line.total += value;
    byNumber.set(number, line);
  }
  return [...byNumber.values()]
    .sort((x, y) => y.total - x.total)
    .slice(0, MAX_ALIGNED_LINES)
    .sort((x, y) => x.number - y.number);
}

/**
 * Pairs the lines in order so that they share the most cost, and returns the change of B's lines.
 */
function alignLines({ a, b }: Sides<readonly Line[]>): { number: number; change: number }[] {
  // `best[i][j]` is the most cost that the lines from `a[i]` and `b[j]` on can share.
  const best = Array.from({ length: a.length + 1 }, () => new Float64Array(b.length + 1));
  for (let i = a.length - 1; i >= 0; i--) {
    for (let j = b.length - 1; j >= 0; j--)
      best[i]![j] = Math.max(
        best[i + 1]![j]!,
        best[i]![j + 1]!,
        best[i + 1]![j + 1]! + sharedCost(a[i]!, b[j]!),
      );
  }
  let i = 0;
  return b.map((line, j) => {
    while (i < a.length && best[i]![j] === best[i + 1]![j]) i++;
    const isPaired = i < a.length && best[i]![j]! > best[i]![j + 1]!;
    return { number: line.number, change: line.total - (isPaired ? a[i++]!.total : 0) };
  });
}

/** Returns the cost that two lines have in common, reduced by how much their sizes differ. */
function sharedCost(a: Line, b: Line): number {
  let shared = 0;
  for (const [part, value] of a.byPart) shared += Math.min(value, b.byPart.get(part) ?? 0);
  return shared ** 2 / Math.max(a.total, b.total);
}
