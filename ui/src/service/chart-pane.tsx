import { parseFunctionName } from "@hearth/analysis";
import { INSTANCE_LABELS } from "@hearth/labels/identity";
import { isPartialHeap } from "@hearth/labels/known-types";
import { formatFilters, ID_LABELS, parseFilters, removeFilter } from "@hearth/reports/text/filters";
import { formatShare } from "@hearth/reports/text/numbers";
import { fixedRange, formatWindow, type TimeRange } from "@hearth/reports/text/time-range";
import { formatRange } from "@hearth/reports/text/times";
import { shortVersion, verdictLabel } from "@hearth/reports/text/verdicts";
import type { ComponentChildren, VNode } from "preact";

import { currentAddress, linkWith, setParams, useAddress } from "../address/router.ts";
import type { FunctionSeries } from "../chart/function-history.ts";
import { meanWithin } from "../chart/series.ts";
import { hoveredSeries, TimeChart } from "../chart/time-chart.tsx";
import { Icon } from "../controls/icon.tsx";
import { MenuButton } from "../controls/menu.tsx";
import { onDemand } from "../controls/on-demand.tsx";
import { Pane } from "../controls/pane.tsx";
import { filtersOf, findId, idNoun, PROFILE_ID } from "../selection/sample-ids.ts";
import { setTimeRange, useNow } from "../time/use-time-range.ts";
import type { Service, ServiceProps } from "./use-service.ts";

const BlindSpotNote = onDemand(async () => (await import("./notes.tsx")).BlindSpotNote);
const ProfileList = onDemand(async () => (await import("../samples/profile-list.tsx")).ProfileList);

/** Shows a service's usage over time. `window` is the part of the chart that the user selected. */
export function ChartPane({ service }: ServiceProps): VNode {
  const { window, chart, changes } = service;
  const { get } = useAddress();
  const showsTop = get("chart") === "functions";
  const { typeId } = service.selection;
  // A gauge is compared at the highest point of the window, which would be too narrow to see.
  const periods = service.peak.data?.difference &&
    service.periods && { ...service.periods, ...(window && { b: window }) };
  const markers = (changes.data?.releases ?? []).map(({ timeMs, version, finding }) => ({
    timeMs,
    label: `${shortVersion(version)}: ${verdictLabel(finding)}`,
  }));
  return (
    <section class="chart-pane" aria-label="Chart">
      <div class="chart-head">
        <Headline service={service} />
        <div>
          {window && <WindowActions service={service} window={window} />}
          {!get("fn") && (
            <button
              class="button bare toggle"
              aria-pressed={showsTop}
              aria-label="Top functions"
              title="Split the chart by the functions that cost the most"
              onClick={() => setParams({ chart: showsTop ? "" : "functions" })}
            >
              <Icon name="split" />
              <span class={window && "hide-phone"}>Top functions</span>
            </button>
          )}
        </div>
      </div>
      <Pane class="chart-box" query={chart}>
        {(data) => (
          <TimeChart
            chart={data}
            type={data.type}
            markers={markers}
            window={window}
            periods={periods}
            onSelect={setWindow}
          />
        )}
      </Pane>
      {chart.data?.addsUp && <FunctionLegend series={chart.data.series} />}
      {isPartialHeap(typeId) && <BlindSpotNote typeId={typeId} />}
    </section>
  );
}

function Headline({ service }: ServiceProps): VNode | null {
  const { window, periods } = service;
  const nowMs = useNow();
  const [amount, meaning] = headlineOf(service) ?? [];
  if (!amount) return null;
  return (
    <>
      <strong>{amount}</strong>
      <span class="quiet">
        {meaning}
        {window && ` from ${formatRange(window, nowMs)}`}
        {window &&
          periods &&
          periods.a.fromMs !== periods.b.fromMs &&
          `. The baseline is ${formatRange(periods.a, nowMs)}`}
      </span>
    </>
  );
}

/** Returns the number above the chart, and the words that say what it is. */
function headlineOf({
  window,
  chart: { data: chart },
  selectionTotals,
}: Service): [string, ComponentChildren] | undefined {
  const totals = selectionTotals.data;
  if (!totals) return undefined;
  const { type, usage } = totals;
  const id = findId(filtersOf(totals.selection), ID_LABELS);
  if (!usage) return [id ? "No samples" : "No profiles", ""];
  if (id) return [type.formatTotal(type.isGauge ? usage.level : usage.total), `in this ${idNoun(id)}`];
  const instances = INSTANCE_LABELS.flatMap((known) => totals.labels.filter(({ name }) => name === known));
  const several = type.isGauge ? "per instance, on average" : "for all instances, on average";
  const scope = instances[0]?.valueCount === 1 ? "on average" : several;
  // Time without profiles can pull the mean below every point of the chart, so the text says why.
  const hasPaused = !type.isGauge && (usage.level * usage.coveredMs) / 1000 < 0.85 * usage.total;
  if (!chart?.allStacks)
    return [
      type.formatLevel(usage.level),
      hasPaused && !window ? `${scope}, including time without profiles` : scope,
    ];
  const part =
    meanWithin(chart.grid, chart.overall, window) / meanWithin(chart.grid, chart.allStacks, window);
  const share = formatShare(part);
  const { functionName } = chart;
  return [
    type.formatLevel(part * usage.level),
    <>
      {type.isGauge && "per instance "}in{" "}
      {functionName ? (
        <>
          <b title={functionName}>{parseFunctionName(functionName).short}</b> and its calls
        </>
      ) : (
        "the filtered stacks"
      )}{" "}
      ({share})
    </>,
  ];
}

function WindowActions({ service, window }: ServiceProps & { readonly window: TimeRange }): VNode {
  return (
    <>
      <MenuButton label="The profiles in this window" hasFields hasChevron button="Profiles">
        <ProfileList selection={service.selection} />
      </MenuButton>
      <button class="button" onClick={() => setTimeRange(fixedRange(window))}>
        Zoom in
      </button>
      <button class="button bare" aria-label="Clear the window" onClick={() => setWindow(undefined)}>
        <Icon name="close" />
        <span class="hide-phone">Clear</span>
      </button>
    </>
  );
}

function setWindow(window: TimeRange | undefined): void {
  // A single profile was picked from the old window, and may not be in the new one.
  const { filters } = parseFilters(currentAddress.value.get("q"));
  const profile = findId(filters, [PROFILE_ID]);
  setParams({
    window: formatWindow(window),
    baseline: "",
    graph: "",
    ...(profile && { q: formatFilters(removeFilter(filters, profile)) }),
  });
}

/** Names the top functions on the chart. Each name selects its function. */
function FunctionLegend({ series }: { readonly series: readonly FunctionSeries[] }): VNode {
  return (
    <ul class="function-legend" aria-label="Top functions" onClick={() => hoveredSeries.set("")}>
      {series.map(({ name, functionName, color }) => (
        <li
          key={color}
          onPointerEnter={() => hoveredSeries.set(name)}
          onPointerLeave={() => hoveredSeries.set("")}
        >
          <i class="swatch" style={{ background: color }} />
          {functionName ? (
            <a class="cut" title={functionName} href={linkWith({ fn: functionName, focus: "", line: "" })}>
              {name}
            </a>
          ) : (
            name
          )}
        </li>
      ))}
    </ul>
  );
}
