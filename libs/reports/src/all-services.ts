import { DomainError } from "@hearth/errors";

import { describePeriod } from "./period.ts";
import { code, paragraph, table, text, value, type Report, type Row, type Text } from "./report.ts";
import { rangeFields, type Server } from "./server.ts";
import { estimateCaveat, NoDataError, quote } from "./sources/errors.ts";
import { noProfiles, selectorFor, type Selection } from "./sources/server-source.ts";
import { chooseType, reportedType } from "./sources/type-names.ts";
import { OMITTED_EBPF } from "./text/ebpf.ts";
import { formatShare } from "./text/numbers.ts";
import { describeIdleThreads, disjointTypeIds, typeParam } from "./text/profile-types.ts";
import {
  changeTitle,
  describeChange,
  fetchChanges,
  NO_EARLIER_DATA,
  type FunctionChange,
} from "./text/ranking-changes.ts";
import {
  amountFormat,
  busyFunctions,
  combineRankings,
  listedFunctions,
  MAX_RANKED_FUNCTIONS,
  MEASURE_EXPLANATIONS,
  rankedTypeIds,
  type Measure,
  type RankedFunction,
  type Ranking,
} from "./text/rankings.ts";
import type { TimeRange } from "./text/time-range.ts";
import type { TopOptions } from "./top.ts";

/** Idle frames and code that is not the user's own are dropped, so we read this many more rows. */
const SPARE_ROWS = 100;

/** Tells whether a name as in `Selection` selects everything. */
export function isAllServices(name: string): boolean {
  return selectorFor(name) === "{}";
}

/**
 * Ranks the functions of all services with their changes, as the UI's Functions page does.
 *
 * @throws {NoDataError} if there are no profiles, or no function matches the search.
 */
export async function reportAllServices(
  server: Server,
  options: TopOptions & Pick<Selection, "type" | "range">,
): Promise<Report> {
  const { range, search = "", limit, idle = false } = options;
  const { typeId, typeIds } = await chooseTypes(server, options);
  const type = reportedType(typeId);
  const measure = measureOf(options);
  const load = async (period: TimeRange, fields: Fields): Promise<Ranking> => {
    const request = { ...rangeFields(period), measure, includeIdle: idle, ...fields };
    const rankings = typeIds.map((profileTypeId) =>
      server.analysis("listTopFunctions", { ...request, profileTypeId }),
    );
    return combineRankings(await Promise.all(rankings));
  };
  const maxFunctions = Math.min(limit + SPARE_ROWS, MAX_RANKED_FUNCTIONS);
  const ranking = await load(range, { search, maxFunctions });
  const { totalAmount = 0, unit = "", estimate } = ranking;
  if (totalAmount === 0) throw await noProfiles(server, { name: "{}", range });
  const { rows: listed, note } =
    idle || search ? { rows: listedFunctions(ranking, measure), note: "" } : busyFunctions(ranking, measure);
  const noun = measure === "library" ? "library" : "function";
  if (listed.length === 0)
    throw new NoDataError(`no ${noun} of any service matches ${quote(search)}${estimateCaveat(estimate)}`);

  const functions = listed.slice(0, limit);
  const changes = await fetchChanges({ ...ranking, functions }, range, (period, functionNames) =>
    load(period, { functionNames, maxFunctions: functionNames.length }),
  ).catch((error: unknown) => {
    if (!(error instanceof DomainError) || server.signal.aborted) throw error;
    server.api.warnings.add(`the previous period could not be read: ${error.message}`);
    return undefined;
  });
  const format = amountFormat(unit, type);
  const rows = functions.map((row): Row => {
    const { name = "", amount = 0 } = row;
    const change = changes?.get(name);
    const described = change && describeChange(change, format);
    return {
      cells: [
        formatShare(amount / totalAmount),
        format(amount),
        `${described?.amount ?? ""} ${described?.words ?? ""}`.trim(),
        noun === "library" ? value(name) : code(name),
        servicesOf(row),
      ],
      share: amount / totalAmount,
    };
  });
  const functionCount = (ranking.functionCount ?? 0) - (ranking.functions?.length ?? 0) + listed.length;
  const title = noun === "library" ? "Library" : "Function";
  const titles = [">Share", `>${type.name}`, `>${changeTitle(range)}`, title, "Services"];
  const scope = [`${type.name} of all services`, describeIdleThreads(type, idle)].filter(Boolean).join(", ");
  const notes = [
    MEASURE_EXPLANATIONS[measure],
    note,
    ranking.omitsEbpf && OMITTED_EBPF,
    changes?.size === 0 && `There is ${NO_EARLIER_DATA} to compare with.`,
  ];
  const { fromMs: from, toMs: to } = range;
  const params = { type: typeParam(typeId), from, to, find: search, idle: idle ? "show" : "" };
  return {
    blocks: [
      paragraph(`${scope}: ${format(totalAmount)}, ${describePeriod(range)}`),
      paragraph(notes.filter(Boolean).join(" "), "quiet"),
      table(noun === "library" ? "row" : noun, titles, rows, functionCount),
    ],
    link: server.link("functions", { ...params, list: measure === "own" ? "" : measure }),
    suggestedFunction: noun === "library" ? undefined : functions[0]!.name,
    data: {
      ...range,
      profileTypeId: typeId,
      measure,
      unit,
      totalAmount,
      functions: functions.map((row): RankedFunction & Partial<FunctionChange> => ({
        ...row,
        ...changes?.get(row.name ?? ""),
      })),
      functionCount,
    },
  };
}

interface Fields {
  readonly maxFunctions: number;
  readonly search?: string;
  readonly functionNames?: string[];
}

async function chooseTypes(
  server: Server,
  { type, range }: Pick<Selection, "type" | "range">,
): Promise<{ typeId: string; typeIds: string[] }> {
  const ids = disjointTypeIds([...(await server.services(range)).values()].flat());
  if (ids.length === 0) throw await noProfiles(server, { name: "{}", range });
  const typeId = type === undefined ? ids[0]! : chooseType(type, ids, "the server");
  // A full ID means only that type, as it does for any other selector.
  return { typeId, typeIds: type === typeId ? [typeId] : rankedTypeIds(typeId, ids) };
}

/** A search of one service's calls also finds libraries, so this one must not stop at own code. */
function measureOf({ list, search }: TopOptions): Measure {
  if (list === "calls") return search ? "total" : "own";
  return list === "libraries" ? "library" : list;
}

function servicesOf({ services = [], serviceCount = 0 }: RankedFunction): Text {
  return text`${value(services[0]?.serviceName ?? "")}${serviceCount > 1 ? ` and ${serviceCount - 1} more` : ""}`;
}
