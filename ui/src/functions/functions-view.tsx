import { parseFunctionName, type Origin } from "@hearth/analysis";
import type { ServiceAmount } from "@hearth/proto/hearth/v1";
import type { Json } from "@hearth/reports/text/api";
import { OMITTED_EBPF } from "@hearth/reports/text/ebpf";
import { shortServiceName } from "@hearth/reports/text/names";
import { formatShare, type Format } from "@hearth/reports/text/numbers";
import {
  CPU_TYPE_ID,
  isEquivalentType,
  profileType,
  disjointTypeIds,
  typeNoun,
  typeParam,
  type ProfileType,
} from "@hearth/reports/text/profile-types";
import {
  changeTitle,
  describeChange,
  fetchChanges,
  NO_EARLIER_DATA,
  type FunctionChange,
} from "@hearth/reports/text/ranking-changes";
import {
  amountFormat,
  busyFunctions,
  combineRankings,
  formatMoney,
  listedFunctions,
  MAX_RANKED_FUNCTIONS,
  MEASURE_EXPLANATIONS,
  rankedTypeIds,
  type Ranking,
} from "@hearth/reports/text/rankings";
import type { TimeRange } from "@hearth/reports/text/time-range";
import type { VNode } from "preact";

import { linkTo, setParams, useAddress } from "../address/router.ts";
import { analysisService, fetchLabelSets } from "../api/client.ts";
import { useQuery, type Query } from "../api/use-query.ts";
import { onDemand } from "../controls/on-demand.tsx";
import { EmptyState, EstimateCaveat, Pane } from "../controls/pane.tsx";
import { RangeSuggestions } from "../controls/range-suggestions.tsx";
import { SearchField } from "../controls/search-field.tsx";
import { TypePicker } from "../controls/type-picker.tsx";
import { ExportMenu } from "../export/export-menu.tsx";
import { OriginSwatch } from "../flame/origin-swatch.tsx";
import { ChoiceButtons, IdleNote, useDebouncedSearch, useShowsIdle } from "../profile/list-controls.tsx";
import { useTimeRange } from "../time/use-time-range.ts";

import "./functions.css";

const RankingExport = onDemand(async () => (await import("./ranking-export.tsx")).RankingExport);

const MEASURES = { own: "Your code", library: "Libraries", self: "Self", total: "Total" };
const EXPLANATIONS = {
  ...MEASURE_EXPLANATIONS,
  own: `${MEASURE_EXPLANATIONS.own} What runs outside your code, such as garbage collection, is listed under Self and Total.`,
};

type Changes = ReadonlyMap<string, FunctionChange>;

interface Loaded extends TopFunctions {
  /** Distinguishes this result from all others, so that no row gets the change of another one. */
  readonly resultId: number;
  readonly search: string;
  readonly range: TimeRange;
  readonly loadChanges: (signal: AbortSignal) => Promise<Changes>;
}

const MAX_SERVICES = 3;
const OTHER_LISTS = "Libraries and the runtime are listed under Self and Total.";

let resultCount = 0;

interface TopFunctions extends Ranking {
  readonly type: ProfileType;
  readonly measure: string;
}

/** Ranks the functions of all services together. */
export function FunctionsView(): VNode {
  const { get } = useAddress();
  const range = useTimeRange();
  const list = get("list");
  const measure = list === "self" || list === "total" || list === "library" ? list : "own";
  const { search, isTyping } = useDebouncedSearch();
  const typeId = get("type", CPU_TYPE_ID);
  const types = useQuery(["all types", range], async (signal) => {
    const sets = await fetchLabelSets(["service_name", "__profile_type__"], range, signal);
    return sets.flatMap((set) => set["__profile_type__"] ?? []);
  });
  const ids = [...new Set([typeId, CPU_TYPE_ID, ...disjointTypeIds(types.data ?? [])])];
  const wantedIds = rankedTypeIds(typeId, ids);
  const isReady = isEquivalentType(typeId, CPU_TYPE_ID) || types.data !== undefined || !types.isLoading;
  const fetchRanking = async (period: TimeRange, fields: object, signal: AbortSignal): Promise<Ranking> => {
    const request = { start: period.fromMs, end: period.toMs, measure, ...fields };
    const rankings = wantedIds.map((profileTypeId) =>
      analysisService("listTopFunctions", { ...request, profileTypeId }, signal),
    );
    return combineRankings(await Promise.all(rankings));
  };
  const loadAll = async (signal: AbortSignal): Promise<Ranking> => {
    const ranking = await fetchRanking(range, { search, maxFunctions: MAX_RANKED_FUNCTIONS }, signal);
    return { ...ranking, functions: listedFunctions(ranking, measure) };
  };
  const changesOf = (ranking: Ranking, signal: AbortSignal): Promise<Changes> =>
    fetchChanges(ranking, range, (period, functionNames) =>
      fetchRanking(period, { functionNames, maxFunctions: functionNames.length }, signal),
    );
  const key = ["top functions", range.fromMs, range.toMs, measure, search, wantedIds] as const;
  const query = useQuery(isReady ? key : undefined, async (signal): Promise<Loaded> => {
    const ranking = await fetchRanking(range, { search }, signal);
    const loadChanges: Loaded["loadChanges"] = (later) => changesOf(ranking, later);
    return {
      ...ranking,
      type: profileType(typeId),
      search,
      measure,
      range,
      resultId: resultCount++,
      loadChanges,
    };
  });
  return (
    <div class="page">
      <div class="page-head services-head">
        <h1 title="Amounts are summed over all instances. Times without profiles count as zero.">
          {query.data?.totalAmount ? headlineOf(query.data) : "Functions"}
        </h1>
        <SearchField label="Find a function" />
        <div class="seg" role="group" aria-label="What a function includes">
          <ChoiceButtons parameter="list" value={measure} labels={MEASURES} titles={EXPLANATIONS} />
        </div>
        <TypePicker
          value={typeId}
          typeIds={ids.filter((id) => ids.find((other) => isEquivalentType(id, other)) === id)}
          onChange={(id) => setParams({ type: typeParam(id) })}
        />
        <ExportMenu>
          <RankingExport
            scope={{ typeId, selector: "{}", ...range }}
            measure={measure}
            load={loadAll}
            changesOf={changesOf}
          />
        </ExportMenu>
      </div>
      <Pane class="fill" query={{ ...query, isLoading: query.isLoading || isTyping || !isReady }}>
        {(top) => <Functions key={top.resultId} top={top} isStale={query.isLoading} />}
      </Pane>
    </div>
  );
}

function Functions({ top, isStale }: { readonly top: Loaded; readonly isStale: boolean }): VNode {
  // The previous period is read only now, so that it does not compete with the rows.
  const changes = useQuery(isStale ? undefined : ["function changes", top.resultId], top.loadChanges);
  const { functions: all = [], functionCount = 0, search, measure } = top;
  const functions = listedFunctions(top, measure);
  const busy = busyFunctions(top, measure);
  const visible = useShowsIdle() || search ? functions : busy.rows;
  if (functions.length === 0)
    return top.totalAmount && search ? (
      <EmptyState title={`No function in this list matches “${search}”`}>
        {measure === "own" && <p>{OTHER_LISTS}</p>}
        <EstimateCaveat estimate={top.estimate} />
      </EmptyState>
    ) : (
      <EmptyState title="No profiles of this type in this time range">
        <RangeSuggestions />
      </EmptyState>
    );
  return (
    <>
      {busy.note && !search && <IdleNote note={busy.note} />}
      <FunctionTable top={{ ...top, functions: visible }} changes={changes} />
      <p class="services-note" aria-busy={changes.isLoading}>
        {changes.error && `The previous period could not be loaded: ${changes.error.message} `}
        {search && measure === "own" && `${OTHER_LISTS} `}
        {top.omitsEbpf && `${OMITTED_EBPF} `}
        {functionCount > all.length && "Search to see smaller functions. "}
      </p>
    </>
  );
}

function headlineOf({
  totalAmount = 0,
  totalMonthlyCost,
  currency = "",
  unit = "",
  type,
}: TopFunctions): string {
  const amount = amountFormat(unit, type)(totalAmount);
  const cost =
    totalMonthlyCost === undefined ? "" : `, or ${formatMoney(totalMonthlyCost, currency)} a month`;
  // Cores and counts already say what they measure.
  const noun = unit === "cores" || type.unit === "count" ? "" : ` of ${typeNoun(type)}`;
  return `All services: ${amount}${noun} on average over the whole range${cost}`;
}

function FunctionTable({ top, changes }: { readonly top: Loaded; readonly changes: Query<Changes> }): VNode {
  const { functions = [], totalAmount = 0, unit = "", currency = "", type } = top;
  const format = amountFormat(unit, type);
  const hasCosts = top.totalMonthlyCost !== undefined;
  const largest = functions[0]?.amount ?? 0;
  const isLibrary = top.measure === "library";
  const linkOf = (fn: string, { serviceName, profileTypeId = "" }: Json<ServiceAmount> = {}): string =>
    linkTo("service", {
      service: serviceName,
      type: typeParam(profileTypeId),
      ...(isLibrary ? { list: "libraries" } : { fn }),
    });
  return (
    <table class="plain top-functions">
      <thead>
        <tr>
          <th>{isLibrary ? "Library" : "Function"}</th>
          <th class="num column-amount">{type.name}</th>
          <th class="num hide-phone">Share</th>
          <th class="num column-change">
            <span class="hide-phone">{changeTitle(top.range)}</span>
            <span class="only-phone">Change</span>
          </th>
          {hasCosts && <th class="num column-cost">Per month</th>}
          <th class="column-services hide-phone">Services</th>
        </tr>
      </thead>
      <tbody>
        {functions.map(
          ({ name = "", owner, amount = 0, monthlyCost = 0, services = [], serviceCount = 0 }) => {
            const parsed =
              isLibrary && owner !== "runtime"
                ? { short: name, package: "", file: "" }
                : parseFunctionName(name);
            const moreCount = serviceCount - Math.min(services.length, MAX_SERVICES);
            return (
              <tr key={name}>
                <td>
                  <a class="cut" title={name} href={linkOf(name, services[0])}>
                    <OriginSwatch origin={owner as Origin} packageName={parsed.package} />
                    <b>{parsed.short}</b>{" "}
                    <span class="quiet hide-phone">
                      {name.endsWith("!0x…")
                        ? "all code without symbols; open it to get names"
                        : parsed.file || parsed.package}
                    </span>
                    <small class="quiet cut only-phone">
                      {shortServiceName(services[0]?.serviceName ?? "")}
                      {serviceCount > 1 && ` and ${serviceCount - 1} more`}
                    </small>
                  </a>
                </td>
                <td class="num">
                  <span class="amount" style={{ "--share": `${(100 * amount) / largest}%` }}>
                    {format(amount)}
                  </span>
                </td>
                <td class="num hide-phone">{formatShare(amount / totalAmount)}</td>
                <td class="num">
                  {changes.data && <Change change={changes.data.get(name)} format={format} />}
                </td>
                {hasCosts && <td class="num">{formatMoney(monthlyCost, currency)}</td>}
                <td class="column-services hide-phone">
                  {services.slice(0, MAX_SERVICES).map((service, index) => (
                    <>
                      {index > 0 && ", "}
                      <a class="link" title={format(service.amount ?? 0)} href={linkOf(name, service)}>
                        {shortServiceName(service.serviceName ?? "")}
                      </a>
                    </>
                  ))}
                  {moreCount > 0 && <span class="quiet"> and {moreCount} more</span>}
                </td>
              </tr>
            );
          },
        )}
      </tbody>
    </table>
  );
}

function Change(props: { readonly change: FunctionChange | undefined; readonly format: Format }): VNode {
  const { change, format } = props;
  if (!change) return <span class="quiet">{NO_EARLIER_DATA}</span>;
  const { amount, words, tone } = describeChange(change, format);
  return (
    <span class={tone} title={`Before: ${format(change.previousAmount)}`}>
      <span class="hide-phone">{amount}</span> <span class="period-change">{words}</span>
    </span>
  );
}
