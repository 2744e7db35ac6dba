import type { Cell, CellProfile } from "../cells/cell-profile.ts";
import { compareText } from "../compare-text.ts";
import { type FunctionName, parseFunctionName } from "../names/function-name.ts";
import { identifyFunctions } from "../names/identify-functions.ts";
import type { Owner } from "../names/known-code.ts";
import { isGauge } from "../usage/gauge.ts";
import type { LabeledUsage } from "../usage/usage.ts";
import { type FunctionIndex, indexFunctions, sumFunctions } from "./function-index.ts";
import { treeSplitter } from "./split-tree.ts";

/** The JSON form of `hearth.v1.ListTopFunctionsResponse`, which documents the fields. */
export interface TopFunctions {
  readonly functions: readonly TopFunction[];
  readonly functionCount: number;
  readonly unit: "cores" | "bytes" | "";
  readonly totalAmount: number;
  readonly totalMonthlyCost?: number;
  readonly currency: string;
}

export interface TopFunction {
  readonly name: string;
  readonly owner: Owner;
  readonly amount: number;
  readonly monthlyCost?: number;
  readonly services: readonly ServiceAmount[];
  readonly serviceCount: number;
}

export interface ServiceAmount {
  readonly serviceName: string;
  readonly profileTypeId: string;
  readonly amount: number;
}

/** A price of 0 is unknown. */
export interface Prices {
  readonly perCoreHour: number;
  readonly perGbHour: number;
  readonly currency: string;
}

export interface TopFunctionsOptions {
  /** The type of the cells, or one of their types if these differ only in their period. */
  readonly profileTypeId: string;
  /** The length of the time range. */
  readonly rangeMs: number;
  /** See `ListTopFunctionsRequest.measure`. */
  readonly measure: "own" | "self" | "total";
  readonly maxFunctions: number;
  readonly search: string;
  readonly prefixes: readonly string[];
  readonly prices: Prices;
}

/** A function's amounts in the services that have been added so far. */
interface Row {
  readonly name: string;
  owner: Owner;
  amount: number;
  serviceCount: number;
  /** The largest first. */
  readonly services: ServiceAmount[];
}

const MAX_SERVICES_PER_FUNCTION = 10;
const MAX_REMEMBERED_NAMES = 100_000;
/** Cloud providers bill for this many hours in an average month, and call 2^30 bytes a GB. */
const HOURS_PER_MONTH = 730;
const GB = 2 ** 30;

/**
 * Ranks the functions of many services. Own code is decided for each service by itself.
 *
 * @param profile - cells that are grouped by `service_name` and `__profile_type__`.
 * @param usage - the usage by `service_name`, which only gauges need.
 */
export function reportTopFunctions(
  { tree, cells }: CellProfile,
  usage: readonly LabeledUsage[],
  options: TopFunctionsOptions,
): TopFunctions {
  const { unit, scaleOf } = amountsOf(usage, options);
  const treeOf = treeSplitter(tree, identifyFunctions(tree));
  const parse = rememberingParser();
  const rows = new Map<string, Row>();
  let totalAmount = 0;
  for (const [serviceName, all] of Map.groupBy(cells, ({ labels }) => labels["service_name"] ?? "")) {
    const { profileTypeId, own, total } = largestType(all);
    const scale = scaleOf(serviceName);
    totalAmount += total * scale;
    const index = indexFunctions(treeOf(own), { prefixes: options.prefixes }, parse);
    for (const [i, value] of valuesOf(index, options.measure).entries()) {
      if (value === 0) continue;
      const service = { serviceName, profileTypeId, amount: value * scale };
      addService(rows, index.tree.names[i]!, index.owners[i]!, service);
    }
  }
  const search = options.search.toLowerCase();
  const found = [...rows.values()]
    .filter(({ name }) => name.toLowerCase().includes(search))
    .sort((a, b) => b.amount - a.amount || compareText(a.name, b.name));
  const { perCoreHour, perGbHour, currency } = options.prices;
  const price = HOURS_PER_MONTH * { cores: perCoreHour, bytes: perGbHour / GB, "": 0 }[unit];
  return {
    functions: found
      .slice(0, options.maxFunctions)
      .map((row) => ({ ...row, ...(price > 0 && { monthlyCost: row.amount * price }) })),
    functionCount: found.length,
    unit,
    totalAmount,
    ...(price > 0 && { totalMonthlyCost: totalAmount * price }),
    currency: price > 0 ? currency : "",
  };
}

/** Parsing names is the largest cost, and services have their libraries' names in common. */
function rememberingParser(): typeof parseFunctionName {
  const known = new Map<string, { file: string; parsed: FunctionName }>();
  return (name, givenFile) => {
    const file = givenFile ?? "";
    const entry = known.get(name);
    if (entry?.file === file) return entry.parsed;
    const parsed = parseFunctionName(name, file);
    if (known.size === MAX_REMEMBERED_NAMES) known.clear();
    known.set(name, { file, parsed });
    return parsed;
  };
}

/** Returns the unit of amounts, and the factor that turns a service's values into amounts. */
function amountsOf(
  usage: readonly LabeledUsage[],
  { profileTypeId, rangeMs }: TopFunctionsOptions,
): { unit: TopFunctions["unit"]; scaleOf: (service: string) => number } {
  if (/^(?:process_cpu|wall):cpu:nanoseconds:/u.test(profileTypeId))
    return { unit: "cores", scaleOf: () => 1 / (rangeMs * 1e6) };
  if (!isGauge(profileTypeId)) return { unit: "", scaleOf: () => 1000 / rangeMs };
  // A profile of a gauge stands for the time until the next one. The largest part knows it best.
  const intervalsMs = new Map(
    usage
      .toSorted((a, b) => a.profileCount - b.profileCount)
      .map((part) => [part.labels["service_name"] ?? "", part.unsummedIntervalMs || part.intervalMs]),
  );
  return {
    unit: profileTypeId.split(":")[2] === "bytes" ? "bytes" : "",
    scaleOf: (service) => Math.min(1, (intervalsMs.get(service) ?? 0) / rangeMs),
  };
}

/** Two profilers may measure the same service, whose CPU time must not count twice. */
function largestType(cells: readonly Cell[]): { profileTypeId: string; own: Cell[]; total: number } {
  const byType = Map.groupBy(cells, ({ labels }) => labels["__profile_type__"] ?? "");
  return Array.from(byType, ([profileTypeId, own]) => ({ profileTypeId, own, total: totalOf(own) })).reduce(
    (best, next) => (next.total > best.total ? next : best),
  );
}

function totalOf(cells: readonly Cell[]): number {
  let sum = 0;
  for (const { values } of cells) for (let i = 0; i < values.length; i++) sum += values[i]!;
  return sum;
}

/** Returns the value of each of the tree's names. */
function valuesOf(index: FunctionIndex, measure: TopFunctionsOptions["measure"]): Float64Array {
  const { selfByName, totalByName, byPair } = sumFunctions(index, index.tree.self);
  if (measure !== "own") return measure === "self" ? selfByName : totalByName;
  const numbers = new Map(index.tree.names.map((name, i) => [name, i]));
  const values = new Float64Array(selfByName.length);
  for (const [i, { caller, callee }] of index.pairs.entries())
    values[numbers.get(caller || callee)!]! += byPair[i]!;
  return values;
}

/** A function has the owner that it has in the service that spends the most in it. */
function addService(rows: Map<string, Row>, name: string, owner: Owner, service: ServiceAmount): void {
  let row = rows.get(name);
  if (!row) rows.set(name, (row = { name, owner, amount: 0, serviceCount: 0, services: [] }));
  row.amount += service.amount;
  row.serviceCount++;
  const rank = row.services.findLastIndex(({ amount }) => amount >= service.amount) + 1;
  if (rank === 0) row.owner = owner;
  row.services.splice(rank, 0, service);
  row.services.length = Math.min(row.services.length, MAX_SERVICES_PER_FUNCTION);
}
