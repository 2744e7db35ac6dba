/** The functions of all services, as the UI's Functions page, the command and MCP list them. */
import type { ListTopFunctionsResponse, TopFunction } from "@hearth/proto/hearth/v1";

import type { Json } from "./api.ts";
import { hideIdleRows } from "./idle.ts";
import { LIBRARIES_EXPLANATION } from "./names.ts";
import { formatBytes, formatNumber, type Format } from "./numbers.ts";
import { CPU_TYPE_ID, disjointTypeIds, isEquivalentType, type ProfileType } from "./profile-types.ts";

export type Ranking = Json<ListTopFunctionsResponse>;
export type RankedFunction = Json<TopFunction>;
export type Measure = keyof typeof MEASURE_EXPLANATIONS;

/** The most that `ListTopFunctions` returns. */
export const MAX_RANKED_FUNCTIONS = 10_000;

export const MEASURE_EXPLANATIONS = {
  own: "Each function includes the libraries that it calls, but not your other functions.",
  library: LIBRARIES_EXPLANATION,
  self: "Each function counts alone, without the functions that it calls.",
  total: "Each function includes everything that it calls, so the rows overlap.",
};

/** Returns the `profileTypeId` of each request that a ranking of this type needs. */
export function rankedTypeIds(typeId: string, knownIds: readonly string[]): string[] {
  // Without a type, the server itself combines all types of CPU time.
  if (isEquivalentType(typeId, CPU_TYPE_ID)) return [""];
  return disjointTypeIds(knownIds.filter((id) => isEquivalentType(id, typeId)));
}

/**
 * Combines the rankings of profile types that measure the same thing, such as the live heaps of Go
 * and Node.js. If the server has cut a ranking short, the result is cut to the same length, because
 * functions further down may be missing.
 */
export function combineRankings(rankings: readonly Ranking[]): Ranking {
  const rows = rankings.flatMap(({ functions = [] }) => functions);
  const functions = [...Map.groupBy(rows, ({ name }) => name).values()].map((same): RankedFunction => ({
    ...same[0],
    amount: sumOf(same, "amount"),
    monthlyCost: sumOf(same, "monthlyCost"),
    serviceCount: sumOf(same, "serviceCount"),
    services: same.flatMap(({ services = [] }) => services).sort(byAmount),
  }));
  const limited = rankings.find((each) => (each.functionCount ?? 0) > (each.functions?.length ?? 0));
  const [estimate] = rankings
    .flatMap((each) => each.estimate ?? [])
    .sort((a, b) => b.samplingInterval! / b.total! - a.samplingInterval! / a.total!);
  const samplingAmount = Math.max(...rankings.map((each) => each.samplingAmount ?? 0));
  return {
    ...rankings[0],
    estimate,
    ...(samplingAmount > 0 && { samplingAmount }),
    functions: functions.sort(byAmount).slice(0, limited?.functions?.length),
    functionCount: (sumOf(rankings, "functionCount") ?? 0) - rows.length + functions.length,
    totalAmount: sumOf(rankings, "totalAmount"),
    totalMonthlyCost: sumOf(rankings, "totalMonthlyCost"),
  };
}

/** Stacks without own code are ranked too. "Your code" lists them only if there is nothing else. */
export function listedFunctions({ functions = [] }: Ranking, measure: string): readonly RankedFunction[] {
  const own = functions.filter(({ owner }) => owner === "own");
  return measure === "own" && own.length > 0 ? own : functions;
}

/** Like {@link listedFunctions}, without idle frames. The note is empty if none were set aside. */
export function busyFunctions(
  ranking: Ranking,
  measure: string,
): { rows: readonly RankedFunction[]; note: string } {
  const { rows, note } = hideIdleRows(
    listedFunctions(ranking, measure),
    ranking.totalAmount ?? 0,
    ({ name = "", amount = 0 }) => ({ name, value: amount }),
  );
  // With the measure `total`, rows overlap, and an idle worker loop's total includes the work that
  // it runs. The hidden rows then don't add up to the idle time, so the note gives no number.
  const isOverlapping = note !== "" && measure === "total";
  return { rows, note: isOverlapping ? "Idle frames are set aside, but included in totals." : note };
}

/** Returns the format for the amounts of `ListTopFunctions`, with their unit. */
export function amountFormat(unit: string, type: ProfileType): Format {
  if (unit === "cores") return (amount) => `${formatNumber(amount)} cores`;
  return unit === "bytes" ? formatBytes : type.formatLevel;
}

/** Formats money, without cents from 100 on. The currency need not be an ISO code. */
export function formatMoney(value: number, currency: string): string {
  const digits = value < 99.995 ? 2 : 0;
  const number = value.toLocaleString("en", { minimumFractionDigits: digits, maximumFractionDigits: digits });
  return `${number} ${currency}`.trimEnd();
}

/** Returns undefined if no item has the field. */
function sumOf<Field extends string>(
  items: readonly { readonly [F in Field]?: number | undefined }[],
  field: Field,
): number | undefined {
  const values = items.flatMap((item): number | [] => item[field] ?? []);
  return values.length > 0 ? values.reduce((sum, value) => sum + value) : undefined;
}

function byAmount(a: Pick<RankedFunction, "amount">, b: Pick<RankedFunction, "amount">): number {
  return (b.amount ?? 0) - (a.amount ?? 0);
}
