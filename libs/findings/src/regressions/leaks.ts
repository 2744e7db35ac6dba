/*
 * A leak needs no correction for load, because it shows in the shape of the curve: the floor of a
 * function's live memory keeps rising. Floors ignore the garbage that waits for the next
 * collection.
 */
import { type Cell, sumCells, sumFunctions, selfByFunctionNode } from "@hearth/analysis";
import { largest, mean, median, sum } from "@hearth/analysis/statistics";

import { type Attribution, RUNTIME } from "./attribution.ts";
import { mapSides, rowsOf, type SideRows, type Sides, totalOf } from "./cell-table.ts";
import type { FindingCause } from "./finding.ts";
import { chooseColumns, sumInclusive } from "./inclusive-columns.ts";
import { locateChange } from "./locate-change.ts";

/** A leak grows by at least this fraction of the old median heap. */
const MIN_GROWTH = 0.2;

/** From each quarter of an instance's life to the next, a leak gains this share of its growth. */
const MIN_STEP = 0.1;

/** With fewer time buckets, a quarter has no floor to speak of. */
const MIN_BUCKETS = 8;

export interface Leak {
  readonly cause: FindingCause;
  /** The old median heap of an instance. The cause's change is a fraction of it. */
  readonly oldHeap: number;
}

/**
 * Finds a function whose live memory keeps growing in B, and did not in A. If A is empty, the
 * growth is measured against the start of B. The interval is the range of the growth among the
 * instances.
 */
export function findLeak(attribution: Attribution, cells: Sides<readonly Cell[]>): Leak | undefined {
  const { lines, functions, index } = attribution;
  const rows = mapSides(cells, rowsOf);
  const self = mapSides(cells, (side, key) => {
    const count = sum(rows[key].rows.map(profileCountOf));
    return sumCells(lines, side).map((value) => value / (count || 1));
  });
  const heapsB = heapsOf(rows.b);
  const oldHeap = median(
    cells.a.length > 0 ? heapsOf(rows.a) : heapsB.slice(0, Math.ceil(heapsB.length / 4)),
  );
  if (!(oldHeap > 0)) return undefined;
  // Callees count, because inlining moves a leak from one function to another as it runs.
  const { totalByName } = sumFunctions(index, selfByFunctionNode(functions, self.b));
  const names = chooseColumns(totalByName, (MIN_GROWTH / 8) * oldHeap);
  const columns = mapSides(rows, (side) => sumInclusive(attribution, side, names));
  const leaks = names.flatMap((name, i) => {
    const growths = mapSides(rows, (side, key) => growthsOf(side, columns[key][i]!, oldHeap));
    return leakingShare(growths.b) > 0.5 && leakingShare(growths.a) < 0.5
      ? { name, growths: growths.b.filter((x) => x > 0) }
      : [];
  });
  // Every caller of a leaking function leaks too. The smallest of them is closest to the cause.
  const maxGrowth = Math.max(...leaks.map(({ growths }) => median(growths)));
  const main = leaks.filter(({ growths }) => median(growths) >= maxGrowth / 2);
  const leak = largest(main, ({ name }) => -totalByName[name]!);
  if (!leak) return undefined;
  const unit = grownUnitBelow(attribution, self, leak.name);
  const name = functions.names[leak.name]!;
  const cause = {
    ...(unit === RUNTIME
      ? { functionName: name, callee: "", file: "", line: 0 }
      : locateChange(attribution, self, unit)),
    change: median(leak.growths),
    changeLow: Math.min(...leak.growths),
    changeHigh: Math.max(...leak.growths),
  };
  return { cause, oldHeap };
}

/** Cells of one row hold parts of the same profiles. */
function profileCountOf(row: readonly Cell[]): number {
  return Math.max(1, ...row.map(({ profileCount }) => profileCount));
}

function heapsOf({ rows }: SideRows): number[] {
  return rows.map((row) => totalOf(row) / profileCountOf(row));
}

/**
 * Returns the steady growth of each instance slot as a fraction of `oldHeap`, or 0 if it has none.
 * Instances start at different times, so each is judged over its own life.
 */
function growthsOf({ rows, slots }: SideRows, column: Float64Array, oldHeap: number): number[] {
  const lives = [...Map.groupBy(slots.keys(), (row) => slots[row]).values()];
  return lives
    .filter((life) => life.length >= MIN_BUCKETS)
    .map((life) => {
      const values = life.map((row) => column[row]! / profileCountOf(rows[row]!) / oldHeap);
      const quarters = [...Map.groupBy(values, (_, age) => Math.floor((4 * age) / life.length)).values()];
      const floors = quarters.map((quarter) => Math.min(...quarter));
      const growth = floors[3]! - floors[0]!;
      const isSteady = floors.slice(1).every((floor, i) => floor - floors[i]! >= MIN_STEP * growth);
      // The floors of a jumpy heap can rise by chance, but not far above its usual level.
      const isClear = floors[3]! - mean(quarters[0]!) >= growth / 2;
      return growth >= MIN_GROWTH && isSteady && isClear ? growth : 0;
    });
}

function leakingShare(growths: readonly number[]): number {
  return growths.filter((growth) => growth > 0).length / (growths.length || 1);
}

/** Returns the unit whose mean value grew most in the stacks that contain a function. */
function grownUnitBelow(
  { lines, functions, parts, partOf, unitCount }: Attribution,
  self: Sides<Float64Array>,
  name: number,
): number {
  const isBelow = new Uint8Array(partOf.length);
  const growths = new Float64Array(unitCount);
  for (let node = 1; node < isBelow.length; node++) {
    if (isBelow[lines.parent[node]!] === 0 && functions.name[functions.nodeOf[node]!] !== name) continue;
    isBelow[node] = 1;
    growths[parts[partOf[node]!]!.unit]! += self.b[node]! - self.a[node]!;
  }
  return largest(growths.keys(), (unit) => growths[unit]!)!;
}
