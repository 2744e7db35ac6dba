import { type CallPair, type FunctionSums, sumFunctions, selfByFunctionNode } from "@hearth/analysis";
import { sum } from "@hearth/analysis/statistics";

import { MIN_CHANGE, MIN_TESTED_SHARE, NOISE_FLOOR } from "../thresholds.ts";
import { RUNTIME } from "./attribution.ts";
import {
  type Column,
  mapSides,
  NO_COLUMN,
  type Sides,
  subtractColumn,
  sumColumns,
  type Layout,
} from "./row-table.ts";
import { chooseColumns, sumInclusive } from "./inclusive-columns.ts";
import type { Measurement } from "./measure.ts";
import { testShare, Z_95 } from "./shares.ts";

/**
 * The change of a row (a function or call pair in a comparison's list) after correcting for the
 * amount of work done, as a fraction of the old total, with a 95% interval.
 */
export interface RowChange {
  readonly sameWorkChange: number;
  readonly sameWorkChangeLow: number;
  readonly sameWorkChangeHigh: number;
  readonly isSignificant: boolean;
}

/**
 * Estimates a row's change from its total on each side. The tests may have used only some of the
 * profiles, which need not contain the row.
 */
export interface RowChanges {
  readonly ofFunction: (name: string, values: Sides<number>) => RowChange;
  readonly ofPair: (pair: PairNames, values: Sides<number>) => RowChange;
}

type PairNames = Pick<CallPair, "caller" | "callee">;
type List = "totalByName" | "byPair";

const NO_CHANGE: RowChange = {
  sameWorkChange: 0,
  sameWorkChangeLow: 0,
  sameWorkChangeHigh: 0,
  isSignificant: false,
};

/** The changes of a comparison with an empty side. */
export const NO_ROW_CHANGES: RowChanges = { ofFunction: () => NO_CHANGE, ofPair: () => NO_CHANGE };

/** The value of a listed function or call pair, and how much of it is in two kinds of code. */
interface Layers<Value> {
  readonly all: Sides<Value>;
  /** The part that is in a cost center that clearly changed. */
  readonly changed: Sides<Value>;
  readonly runtime: Sides<Value>;
}

/**
 * A row that includes more of the unchanged code than this leaves too little to test it against.
 */
const MAX_OVERLAP = 0.75;

/** With this many groups of instances per side, their scatter measures the noise between runs. */
const MIN_REPLICAS = 5;
/**
 * Student's t for two sides of five exceeds this by chance once in 30,000 times. That makes one
 * comparison in 100, since a few hundred rows are tested.
 */
const MIN_REPLICATED_Z = 8.3;

/**
 * Estimates the change of every function and call pair (the last own function on a stack, and its
 * callee). A row is significant if most of its change is in code that the finding regards as
 * changed, or if many instances that ran side by side agree on it. The latter shows changes that
 * are too small for a finding. The rows of a gauge are not corrected for load.
 *
 * @param rawSums - the sums of the tested profiles, before B was given the endpoint mix of A.
 */
export function rowChangesOf(
  measurement: Measurement,
  rawSums: Sides<FunctionSums>,
  isGauge: boolean,
): RowChanges {
  const { attribution, self, tests } = measurement;
  const { functions, index, costItems, costItemOf } = attribution;
  const sumsWhere = (isCounted: (costCenter: number) => boolean) =>
    mapSides(self, (values) => {
      const counted = values.map((value, node) =>
        isCounted(costItems[costItemOf[node]!]!.costCenter) ? value : 0,
      );
      const { total, totalByName, byPair } = sumFunctions(index, selfByFunctionNode(functions, counted));
      return { total, totalByName, byPair };
    });
  const changedCostCenters = new Set(
    tests.costCenters.flatMap(({ column, direction }) => (direction ? column.costCenter : [])),
  );
  const sums = {
    all: sumsWhere(() => true),
    changed: sumsWhere((costCenter) => isGauge || changedCostCenters.has(costCenter)),
    runtime: sumsWhere((costCenter) => costCenter === RUNTIME),
  };
  // We may have tested only some profiles, so their sums only give the proportions of the layers.
  const layersOf = (list: List, row: number, values: Sides<number>): Layers<number> => {
    const layer = (name: keyof Layers<number>): Sides<number> =>
      mapSides(values, (value, side) => {
        const inAggregates = rawSums[side][list][row];
        if (inAggregates) return sums[name][side][list][row]! * (value / inAggregates);
        return name === "all" ? value : 0;
      });
    return { all: layer("all"), changed: layer("changed"), runtime: layer("runtime") };
  };
  const largeRows = (list: List): number[] => {
    const { a, b } = sums.all;
    const shares = a[list].map((value, row) => Math.max(value / a.total, b[list][row]! / b.total));
    return chooseColumns(shares, MIN_TESTED_SHARE);
  };
  const isUnchanged = unchangedNodes(measurement);
  const columns = {
    totalByName: inclusiveColumns(measurement, largeRows("totalByName"), isUnchanged),
    byPair: callPairColumns(measurement, largeRows("byPair"), isUnchanged),
  };
  const load = isGauge ? measurement.steadyLoad : tests.unchanged.load;
  const changeOf = (list: List, values: Sides<number>, row = -1): RowChange =>
    rowChange(measurement, load, layersOf(list, row, values), columns[list].get(row));
  const names = new Map(functions.names.map((name, row) => [name, row]));
  const keyOf = ({ caller, callee }: PairNames): string => `${names.get(caller)} ${names.get(callee)}`;
  const pairs = new Map(index.pairs.map((pair, row) => [keyOf(pair), row]));
  return {
    ofFunction: (name, values) => changeOf("totalByName", values, names.get(name)),
    ofPair: (pair, values) => changeOf("byPair", values, pairs.get(keyOf(pair))),
  };
}

interface RowColumns {
  readonly all: Column;
  /** The part of the row that is in the unchanged code. */
  readonly overlap: Column;
}

function rowChange(
  { tests, steadyLoad }: Measurement,
  load: number,
  { all, changed, runtime }: Layers<number>,
  columns: RowColumns | undefined,
): RowChange {
  const { layout, unchanged } = tests;
  const changeOf = (a: number, b: number): number => (b / load - a) / layout.a.total;
  // The runtime's cost may stay the same or follow the load. Only what lies beyond both is a
  // change.
  const [least, most] = [Math.min(steadyLoad, load), Math.max(steadyLoad, load)];
  const expected = Math.min(Math.max(runtime.b, least * runtime.a), most * runtime.a);
  const change = changeOf(all.a - runtime.a, all.b - expected);
  let below = plainMargin(Math.max(all.a, all.b / load) / layout.a.total, layout);
  let above = below;
  let isReplicated = false;
  if (columns && sum(columns.overlap.a) <= MAX_OVERLAP * sum(unchanged.a)) {
    const reference = subtractColumn(unchanged, columns.overlap);
    const amongReplicas = testShare(layout, columns.all, reference, 0);
    isReplicated = Math.sign(change) * amongReplicas.z >= MIN_REPLICATED_Z && ranSideBySide(layout);
    const test = isReplicated ? amongReplicas : testShare(layout, columns.all, reference);
    [below, above] = [test.change - test.changeLow, test.changeHigh - test.change];
  }
  const isClear = Math.abs(change) >= MIN_CHANGE / 2 && (change - below > 0 || change + above < 0);
  return {
    sameWorkChange: change,
    sameWorkChangeLow: Math.max(change - below, -all.a / layout.a.total),
    sameWorkChangeHigh: change + above,
    isSignificant: isClear && (isReplicated || changeOf(changed.a, changed.b) / change >= 0.5),
  };
}

/**
 * Tells whether both sides have several instances, and cover the same time. Sides from different
 * times differ in ways that affect all of their instances alike, which no scatter shows.
 */
function ranSideBySide({ a, b }: Layout): boolean {
  const isSameTime = a.startsMs[0] === b.startsMs[0] && a.startsMs.at(-1) === b.startsMs.at(-1);
  return (
    isSameTime && Math.min(new Set(a.instanceGroups).size, new Set(b.instanceGroups).size) >= MIN_REPLICAS
  );
}

/** Returns half the width of the interval that a row of this share has without any scatter. */
function plainMargin(share: number, { a, b }: Layout): number {
  const ofSampling = a.sampleValue / a.total + b.sampleValue / b.total;
  return Z_95 * Math.sqrt(Math.max(NOISE_FLOOR ** 2, ofSampling) * Math.min(share, 0.5));
}

/** Flags the nodes of the line tree that belong to the unchanged code. */
function unchangedNodes({ attribution, tests }: Measurement): Uint8Array {
  const { costItems, costItemOf } = attribution;
  const kept = new Set(Array.from(tests.unchanged.costCenters, ({ costCenter }) => costCenter));
  const tested = new Set(tests.costCenters.map(({ column }) => column.costCenter));
  const isUnchanged = costItems.map(
    ({ costCenter }) => costCenter !== RUNTIME && (kept.has(costCenter) || !tested.has(costCenter)),
  );
  return new Uint8Array(costItemOf.length).map((_, node) => Number(isUnchanged[costItemOf[node]!]));
}

function inclusiveColumns(
  { attribution, rows }: Measurement,
  names: readonly number[],
  isUnchanged: Uint8Array,
): Map<number, RowColumns> {
  const all = mapSides(rows, (side) => sumInclusive(attribution, side, names));
  const overlap = mapSides(rows, (side) => sumInclusive(attribution, side, names, isUnchanged));
  return new Map(
    names.map((name, i) => [
      name,
      { all: mapSides(all, (columns) => columns[i]!), overlap: mapSides(overlap, (columns) => columns[i]!) },
    ]),
  );
}

function callPairColumns(
  { attribution: { functions, index }, rows }: Measurement,
  pairs: readonly number[],
  isUnchanged: Uint8Array,
): Map<number, RowColumns> {
  const positions = new Map(pairs.map((pair, position) => [pair, position]));
  const columnOf = new Int32Array(functions.nodeOf).map((node) =>
    node === 0 ? NO_COLUMN : (positions.get(index.pairOf[node]!) ?? NO_COLUMN),
  );
  const all = sumColumns(rows, columnOf, pairs.length);
  const unchangedColumnOf = columnOf.map((column, node) => (isUnchanged[node] === 1 ? column : NO_COLUMN));
  const overlap = sumColumns(rows, unchangedColumnOf, pairs.length);
  return new Map(pairs.map((pair, i) => [pair, { all: all[i]!, overlap: overlap[i]! }]));
}
