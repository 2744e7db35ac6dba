/*
 * A *cost center* is a piece of code that is tested as one: usually a function of the application's
 * own code with the library code that it calls, or else a whole part of the program. If the cost
 * center just ran more often, the proportions inside it stayed the same. If they did not, the
 * function whose share rose most steeply is where the code has changed.
 */
import { largest } from "@hearth/analysis/statistics";

import {
  ENOUGH_EXPLAINED_GAIN,
  MIN_CHANGE,
  MIN_EXPLAINED_GAIN,
  MIN_SHARE_OF_CHANGE,
  MIN_STANDOUT_Z,
  NOISE_FLOOR,
} from "../thresholds.ts";
import { type Attribution, costCentersByNode } from "./attribution.ts";
import { CallSums, gainOf, masked, nodesUnder, oriented } from "./call-sums.ts";
import { type Column, columnOfAll, NO_COLUMN, type SideRows, type Sides, sumColumns } from "./row-table.ts";
import { angleChange, MIN_PICKED_Z, testShare } from "./shares.ts";
import {
  type InnerChange,
  referenceFor,
  type TestedCostCenter,
  type CostCenterTests,
} from "./significance.ts";

/** Only this many cost centers are inspected, since each takes several passes over the samples. */
const MAX_INSPECTED_CENTERS = 5;

const MAX_CHANGES = 3;

/**
 * Looks inside the cost centers that moved most. A cost center that was not significant as a whole
 * becomes significant if the functions that stand out in it are significant together, and it
 * changed at least half as much as they did. Otherwise, cost only moved within the cost center.
 */
export function inspectCostCenters(
  attribution: Attribution,
  self: Sides<Float64Array>,
  rows: Sides<SideRows>,
  tests: CostCenterTests,
): CostCenterTests {
  const inspected = tests.costCenters
    .filter(({ change }) => Math.abs(change) >= MIN_CHANGE)
    .sort((x, y) => Math.abs(y.z) - Math.abs(x.z))
    .slice(0, MAX_INSPECTED_CENTERS);
  if (inspected.length === 0) return tests;
  const centerOf = costCentersByNode(attribution);
  const costCenters = tests.costCenters.map((costCenter): TestedCostCenter => {
    if (!inspected.includes(costCenter)) return costCenter;
    const direction = costCenter.change > 0 ? 1 : -1;
    const isInside = Uint8Array.from(centerOf, (each) => Number(each === costCenter.column.costCenter));
    const load = tests.unchanged.load ** direction;
    const inner = findChanges({ attribution, rows, self, isInside, direction, load });
    const together = columnOfAll(rows, inner);
    const { z, change } = testShare(rows, together, referenceFor(tests.unchanged, costCenter.column));
    const isClear = direction * z >= MIN_PICKED_Z && direction * change >= MIN_CHANGE;
    if (costCenter.direction !== 0 || !isClear || costCenter.change / change < 0.5)
      return { ...costCenter, inner };
    return { ...costCenter, inner, direction, decidingZ: Math.abs(z) };
  });
  return { ...tests, costCenters };
}

interface Search {
  readonly attribution: Attribution;
  readonly rows: Sides<SideRows>;
  /** The self value of each node of the function tree. */
  readonly self: Sides<Float64Array>;
  /** Flags the nodes that are still to be searched. */
  readonly isInside: Uint8Array;
  /** 1 if the cost center's cost rose, and -1 if it fell. */
  readonly direction: number;
  /** New work divided by old work. For a fall it is inverted, as the search swaps the sides. */
  readonly load: number;
}

function findChanges(search: Search): InnerChange[] {
  const { attribution, self, direction, load } = search;
  const sumsOf = (flags: Uint8Array): CallSums =>
    new CallSums(
      attribution,
      masked(oriented(self, direction), (node) => flags[node] === 1),
    );
  let { isInside } = search;
  let sums = sumsOf(isInside);
  const gain = gainOf(sums.total, load);
  // A call that the own code did not make before is the cause, whatever happens elsewhere.
  const isNewCall = (name: number): boolean =>
    sums.of(name).a === 0 &&
    gainOf(sums.of(name), load) >= gain / 2 &&
    entryOf(attribution, sums, name, load) === name;
  if (sums.names.some(isNewCall)) return [];
  const changes: InnerChange[] = [];
  while (changes.length < MAX_CHANGES && gainOf(sums.total, load) > (1 - ENOUGH_EXPLAINED_GAIN) * gain) {
    const change = steepestChange({ ...search, isInside }, sums, MIN_SHARE_OF_CHANGE * gain);
    if (!change) break;
    changes.push(change);
    const isUnder = nodesUnder(attribution, new Set([change.callee]));
    isInside = isInside.map((flag, node) => (isUnder[node] === 1 ? 0 : flag));
    sums = sumsOf(isInside);
  }
  return gainOf(sums.total, load) <= (1 - MIN_EXPLAINED_GAIN) * gain ? changes : [];
}

function steepestChange(search: Search, sums: CallSums, minGain: number): InnerChange | undefined {
  const { attribution, rows, isInside, direction, load } = search;
  const inside = new Set(attribution.functions.name.filter((_, node) => isInside[node] === 1));
  const candidates = sums.names.flatMap((name) => {
    const values = sums.of(name);
    if (!inside.has(name) || gainOf(values, load) < minGain || sums.hasTakenOver(name, load)) return [];
    const path = sums.pathTo(name, load);
    const entry = entryOf(attribution, sums, name, load);
    const caller = sums.of(sums.oldCallerOn(path));
    const isCandidate =
      path.length > 0 &&
      sums.of(entry).a > 0 &&
      angleChange(values, sums.of(entry)) >= MIN_STANDOUT_Z * NOISE_FLOOR &&
      gainOf(caller, load) >= gainOf(path[0]!, load) / 2;
    return isCandidate ? { call: sums.callOn(path), entry, values } : [];
  });
  // Nested functions can have the same cost. If they are new, we blame the outermost call.
  // Otherwise we blame the innermost function, because it does the work.
  const steepness = ({ a, b }: Sides<number>): number => Math.sqrt(b / load) - Math.sqrt(a);
  const first = largest(candidates, ({ values }) => steepness(values));
  if (!first) return undefined;
  const isEqual = ({ values }: typeof first): boolean =>
    values.a === first.values.a && values.b === first.values.b;
  const { call, entry } = first.values.a > 0 ? candidates.findLast(isEqual)! : first;
  const isUnder = nodesUnder(attribution, new Set([call.callee]));
  const isAround = entry === 0 ? isInside : nodesUnder(attribution, entriesOf(search, call.callee));
  const columnOf = Int8Array.from(attribution.functions.nodeOf, (node) => {
    if (isInside[node] === 0) return NO_COLUMN;
    return isUnder[node] === 1 ? 0 : isAround[node] === 1 ? 1 : NO_COLUMN;
  });
  const [column, surroundings] = sumColumns(rows, columnOf, 2) as [Column, Column];
  const { z } = testShare(rows, column, surroundings);
  return direction * z >= MIN_STANDOUT_Z ? { ...call, column } : undefined;
}

/** Like {@link entryOf}, but for all paths, since a library may have several ways in. */
function entriesOf({ attribution, isInside }: Search, callee: number): Set<number> {
  const { parent, name } = attribution.functions;
  const isOwn = (node: number): boolean => node !== 0 && attribution.index.origins[name[node]!] === "own";
  const entryAt = new Uint32Array(parent.length);
  const entries = new Set<number>();
  for (let node = 1; node < parent.length; node++) {
    entryAt[node] = isOwn(parent[node]!) ? name[node]! : entryAt[parent[node]!]!;
    if (name[node] === callee && isInside[node] === 1) entries.add(entryAt[node]!);
  }
  return entries;
}

/**
 * Returns the *entry* of a function outside the own code: the function that own code called to get
 * there. A function must stand out within its entry, or else the library was just called more
 * often. Own functions, and those that no own code reaches, get the root, 0.
 */
function entryOf({ index }: Attribution, sums: CallSums, name: number, load: number): number {
  if (index.origins[name] === "own") return 0;
  return (
    sums.pathTo(name, load).find(({ caller }) => caller !== 0 && index.origins[caller] === "own")?.callee ?? 0
  );
}
