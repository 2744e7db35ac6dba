import { isGauge } from "@hearth/labels/known-types";

import { compareText } from "../compare-text.ts";
import type { Origin } from "../names/known-code.ts";
import { GAUGE_UNIT_MS } from "../usage/range-level.ts";
import { searchIn } from "./function-index.ts";
import { type FunctionTotals, ownValues } from "./function-totals.ts";
import type { ServiceTotals } from "./service-sums.ts";

/** The JSON form of `hearth.v1.ListTopFunctionsResponse`, which documents the fields. */
export interface TopFunctions {
  readonly functions: readonly TopFunction[];
  readonly functionCount: number;
  readonly unit: "cores" | "bytes" | "";
  readonly totalAmount: number;
  readonly totalMonthlyCost?: number;
  readonly currency: string;
  readonly samplingAmount: number;
  readonly coveredMs: number;
}

export interface TopFunction {
  readonly name: string;
  readonly owner: Origin;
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
  /** The profile type, or one of the types if these differ only in their period. */
  readonly profileTypeId: string;
  /** The time by which totals are divided to get rates. See docs/concepts/charts.md#rates. */
  readonly divisorMs: number;
  /** See `ListTopFunctionsRequest.measure`. */
  readonly measure: "own" | "self" | "total" | "library";
  readonly maxFunctions: number;
  readonly search: string;
  /** If there are any, only these functions are listed. */
  readonly functionNames?: readonly string[];
  readonly prices: Prices;
}

type TypeTotals = readonly [profileTypeId: string, services: Iterable<ServiceTotals>];

interface MeasuredService extends Omit<ServiceAmount, "amount"> {
  readonly totals: FunctionTotals;
}

/** A function's amounts in the services that have been added so far. */
interface Row {
  readonly name: string;
  owner: Origin;
  amount: number;
  serviceCount: number;
  /** The largest first. */
  readonly services: ServiceAmount[];
}

const MAX_SERVICES_PER_FUNCTION = 10;
/** Cloud providers bill for this many hours in an average month, and call 2^30 bytes a GB. */
const HOURS_PER_MONTH = 730;
const GB = 2 ** 30;

/**
 * Ranks the functions of many services.
 *
 * @param byType - the totals of each service, for each profile type.
 * @param samplingInterval - see `Estimate`. It is 0 if the totals are exact.
 */
export function reportTopFunctions(
  byType: readonly TypeTotals[],
  options: TopFunctionsOptions,
  samplingInterval = 0,
): TopFunctions {
  const { unit, scale } = amountsOf(options);
  const rows = new Map<string, Row>();
  const wanted = new Set(options.functionNames);
  let totalAmount = 0;
  for (const { serviceName, profileTypeId, totals } of largestTypes(byType)) {
    totalAmount += totals.total * scale;
    for (const { name, owner, value } of measured(totals, options.measure))
      if (value && (wanted.size === 0 || wanted.has(name)))
        addService(rows, name, owner, { serviceName, profileTypeId, amount: value * scale });
  }
  const matches = searchIn([...rows.keys()], options.search);
  const found = [...rows.values()]
    .filter(({ name }) => matches(name))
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
    samplingAmount: samplingInterval * scale,
    // A range that the limits leave nothing of has an infinite divisor.
    coveredMs: Number.isFinite(options.divisorMs) ? options.divisorMs : 0,
  };
}

function measured(
  totals: FunctionTotals,
  measure: TopFunctionsOptions["measure"],
): readonly { name: string; owner: Origin; value: number | undefined }[] {
  if (measure === "library") return totals.libraries;
  const own = measure === "own" ? ownValues(totals) : undefined;
  return totals.functions.map((row) => ({
    name: row.name,
    owner: row.owner,
    value: measure === "own" ? own!.get(row.name) : row[measure],
  }));
}

/**
 * Returns the factor that turns summed sample values into amounts (cores, a value per second, or a
 * gauge's time-weighted mean), and the unit of those.
 */
function amountsOf({ profileTypeId, divisorMs }: TopFunctionsOptions): {
  unit: TopFunctions["unit"];
  scale: number;
} {
  if (/^(?:process_cpu|wall):cpu:nanoseconds:/u.test(profileTypeId))
    return { unit: "cores", scale: 1 / (divisorMs * 1e6) };
  if (!isGauge(profileTypeId)) return { unit: "", scale: 1000 / divisorMs };
  return { unit: profileTypeId.split(":")[2] === "bytes" ? "bytes" : "", scale: GAUGE_UNIT_MS / divisorMs };
}

/**
 * Yields only the profile type with the largest total for each service. Two profilers may measure
 * the same service, whose CPU time must not count twice.
 */
function* largestTypes(byType: readonly TypeTotals[]): Generator<MeasuredService> {
  const largest = new Map<string, MeasuredService>();
  for (const [profileTypeId, services] of byType) {
    for (const [serviceName, totals] of services) {
      const next = { serviceName, profileTypeId, totals };
      // With only one type, each service can be dropped before the next is worked out.
      if (byType.length === 1) yield next;
      else if (totals.total > (largest.get(serviceName)?.totals.total ?? 0)) largest.set(serviceName, next);
    }
  }
  yield* largest.values();
}

/** The service that spends the most in a function decides whose code it is (its `owner`). */
function addService(rows: Map<string, Row>, name: string, owner: Origin, service: ServiceAmount): void {
  let row = rows.get(name);
  if (!row) rows.set(name, (row = { name, owner, amount: 0, serviceCount: 0, services: [] }));
  row.amount += service.amount;
  row.serviceCount++;
  const isBefore = ({ amount, serviceName }: ServiceAmount): boolean =>
    amount > service.amount || (amount === service.amount && serviceName < service.serviceName);
  const rank = row.services.findLastIndex(isBefore) + 1;
  if (rank === MAX_SERVICES_PER_FUNCTION) return;
  if (rank === 0) row.owner = owner;
  row.services.splice(rank, 0, service);
  row.services.length = Math.min(row.services.length, MAX_SERVICES_PER_FUNCTION);
}
