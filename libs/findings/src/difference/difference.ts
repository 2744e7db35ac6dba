/*
 * Every comparison begins with arithmetic: both amounts, and the code that makes up their
 * difference. This works for any two selections, and claims nothing about load or releases. Amounts
 * are *levels*: values per second, or a gauge's mean per instance. A *hotspot* is a function under
 * which much of the difference lies.
 */
import { type CallPair, type FunctionTotals, ownValues, TotalsSum } from "@hearth/analysis";
import { isSamplingNoise } from "@hearth/analysis/estimate";
import { isGauge, knownType } from "@hearth/labels/known-types";

import { mapSides, type Sides } from "../regressions/row-table.ts";
import { inBackticks } from "../verdicts.ts";
import { changeText, levelText, type LevelUnit, partText, resourceOf } from "../amounts.ts";
import { type ComparedTree, findHotspot, type Hotspot } from "./hotspot.ts";

/** The JSON form of `hearth.v1.Difference`, which documents the fields. All values are levels. */
export interface Difference extends Sides<number> {
  readonly calls: readonly (CallPair & Sides<number>)[];
  readonly callCount: number;
  readonly hotspot?: Hotspot;
}

const MAX_CALLS = 100;
/** A smaller difference, as a fraction of the larger side, is an error of rounding. */
const ROUNDING = 1e-9;
/** The summary names up to three functions, each with at least a fifth of the largest change. */
const NAMED = { count: 3, minShare: 0.2 };
/**
 * Noise can turn a smaller difference into any shape, so we say "spread evenly" only from this
 * share of the larger side on.
 */
const MIN_EVEN_CHANGE = 0.05;

/**
 * Divides the difference of two levels among the code. Either side may be empty.
 *
 * @param totals - the sums of each side, which are scaled to its level.
 * @param samplingInterval - if only some of the stored samples were read, the level that one of
 *   them stands for. Otherwise, it is 0.
 */
export function differenceOf(
  tree: ComparedTree,
  totals: Sides<FunctionTotals>,
  levels: Sides<number>,
  samplingInterval: number,
): Difference {
  const differs = (row: Sides<number>): boolean =>
    sizeOf(row) > ROUNDING * Math.max(levels.a, levels.b) && !isSamplingNoise(row.a, row.b, samplingInterval);
  const { a, b } = alignTotals(
    totals,
    mapSides(totals, ({ total }, key) => total && levels[key] / total),
  );
  const calls = a.calls
    .map(({ value, ...pair }, i) => ({ ...pair, a: value, b: b.calls[i]!.value }))
    .filter(differs)
    .sort((x, y) => sizeOf(y) - sizeOf(x));
  const hotspot = findHotspot(tree, levels);
  return {
    ...levels,
    calls: calls.slice(0, MAX_CALLS),
    callCount: calls.length,
    ...(hotspot && differs(hotspot) && { hotspot }),
  };
}

/** Gives both sides all rows, in the same order, and multiplies each side by its factor. */
export function alignTotals(
  totals: Sides<FunctionTotals>,
  factors: Sides<number> = { a: 1, b: 1 },
): Sides<FunctionTotals> {
  return mapSides(factors, (factor, key) => {
    const sum = new TotalsSum();
    sum.add(totals.a, key === "a" ? factor : 0);
    sum.add(totals.b, key === "b" ? factor : 0);
    return sum;
  });
}

/** Returns a sentence such as "CPU rose from 0.2 cores to 1 core (+0.8 cores)." */
export function describeLevels(levels: Sides<number>, unit: LevelUnit): string {
  const { profileTypeId } = unit;
  const resource = knownType(profileTypeId)?.title ?? resourceOf(profileTypeId);
  const subject = `${resource[0]!.toUpperCase()}${resource.slice(1)}${isGauge(profileTypeId) ? " per instance" : ""}`;
  const { a, b } = mapSides(levels, (level) => levelText(level, unit));
  if (a === b) return `${subject} stayed at ${a}.`;
  const change = levels.b - levels.a;
  return `${subject} ${change > 0 ? "rose" : "fell"} from ${a} to ${b} (${changeText(change, unit)}).`;
}

/**
 * Names the functions that make up a difference, or says that it is spread evenly.
 *
 * @param whole - the change that shares refer to, if the difference is only a part of it.
 */
export function describeCode({ a, b, calls, hotspot }: Difference, unit: LevelUnit, whole = b - a): string {
  if (calls.length === 0) return "No function measurably differs.";
  if (!hotspot && sizeOf({ a, b }) >= MIN_EVEN_CHANGE * Math.max(a, b) && isEven(calls, { a, b }))
    return "The difference is spread evenly across the code.";
  const byFunction = ownValues({ calls: calls.map((call) => ({ ...call, value: call.b - call.a })) });
  const changes = [...byFunction].sort(([, x], [, y]) => Math.abs(y) - Math.abs(x));
  const least = NAMED.minShare * Math.max(Math.abs(changes[0]![1]), hotspot ? sizeOf(hotspot) : 0);
  const named = changes.slice(0, NAMED.count).filter(([, change]) => Math.abs(change) >= least);
  const list = named.map(([name, change]) => `${inBackticks(name)} (${changeText(change, unit)})`);
  const largest = `The largest ${list.length > 1 ? "changes are" : "change is"} in ${new Intl.ListFormat("en-GB").format(list)}.`;
  if (!hotspot) return largest;
  const first = describeHotspot(hotspot, whole, unit);
  const mentioned = new Set([hotspot.functionName, hotspot.callee, hotspot.reachedFrom]);
  return named.every(([name]) => mentioned.has(name)) ? first : `${first} ${largest}`;
}

function describeHotspot(hotspot: Hotspot, whole: number, unit: LevelUnit): string {
  const { functionName, callee, a, b } = hotspot;
  const place = `under ${inBackticks(functionName)}${callee && `, mostly in ${inBackticks(callee)}`}`;
  const entry = hotspot.reachedFrom && ` It is reached from ${inBackticks(hotspot.reachedFrom)}.`;
  return `${partText(b - a, whole, unit)} is ${place}.${entry}`;
}

/**
 * Tells whether the calls changed roughly in proportion to the whole. The lack of a hotspot doesn't
 * prove that: many small functions can make up a difference while all others stay as they were.
 */
function isEven(calls: Difference["calls"], whole: Sides<number>): boolean {
  const ratio = whole.b / whole.a;
  const uneven = calls.reduce(
    (sum, { a, b }) => sum + Math.max(0, Math.sign(ratio - 1) * (b - a * ratio)),
    0,
  );
  return uneven < sizeOf(whole) / 2;
}

function sizeOf({ a, b }: Sides<number>): number {
  return Math.abs(b - a);
}
