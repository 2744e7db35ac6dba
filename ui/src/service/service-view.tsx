import type { Params } from "@hearth/reports/text/address";
import { cpuCanIncludeWaiting } from "@hearth/reports/text/cpu-waiting";
import { sidesOfEvent } from "@hearth/reports/text/events";
import { formatFilters, splitSelector } from "@hearth/reports/text/filters";
import { shortServiceName } from "@hearth/reports/text/names";
import { CPU_TYPE_ID, profileType, typeParam } from "@hearth/reports/text/profile-types";
import type { VNode } from "preact";
import { useLayoutEffect } from "preact/hooks";

import { linkTo, setParams, useAddress } from "../address/router.ts";
import { FilterChips } from "../controls/filter-chips.tsx";
import { Icon } from "../controls/icon.tsx";
import { onDemand } from "../controls/on-demand.tsx";
import { ErrorState } from "../controls/pane.tsx";
import { TypePicker, useTypeFallback } from "../controls/type-picker.tsx";
import { ProfileExportMenu } from "../export/export-menu.tsx";
import { ProfilePanel } from "../profile/profile-panel.tsx";
import { serverSource } from "../profile/source.ts";
import { StackFilterChips } from "../profile/stack-filter-controls.tsx";
import { findId, labelFilters, SPAN_LABELS } from "../selection/sample-ids.ts";
import { type Selection, stackFilterParams } from "../selection/selection.ts";
import { ChartPane } from "./chart-pane.tsx";
import { type Service, type ServiceProps, useService, versionsOf } from "./use-service.ts";
import "./service.css";

const SpanSearch = onDemand(async () => (await import("../samples/span-search.tsx")).SpanSearch);
const LabelList = onDemand(async () => (await import("./label-list.tsx")).LabelList);
const TypeCharts = onDemand(async () => (await import("./type-charts.tsx")).TypeCharts);
const Lines = onDemand(async () => (await import("../lines/lines.tsx")).Lines);
const ChangeNotice = onDemand(async () => (await import("./change-notice.tsx")).ChangeNotice);
const WindowVerdict = onDemand(async () => (await import("./change-notice.tsx")).WindowVerdict);
const VersionHint = onDemand(async () => (await import("./notes.tsx")).VersionHint);
const PeakNotice = onDemand(async () => (await import("./peak-panel.tsx")).PeakNotice);
const PeakDifference = onDemand(async () => (await import("./peak-panel.tsx")).PeakDifference);
const InvalidFilters = onDemand(async () => (await import("./empty-states.tsx")).InvalidFilters);
const FilterMistakes = onDemand(async () => (await import("../controls/filter-mistakes.tsx")).FilterMistakes);
const NoProfiles = onDemand(async () => (await import("./empty-states.tsx")).NoProfiles);
const MissingSymbols = onDemand(async () => (await import("./notes.tsx")).MissingSymbols);
const RejectedProfiles = onDemand(async () => (await import("./notes.tsx")).RejectedProfiles);
const CpuWaitingNote = onDemand(async () => (await import("./notes.tsx")).CpuWaitingNote);
const SourceNote = onDemand(async () => (await import("./notes.tsx")).SourceNote);
const ReleaseList = onDemand(async () => (await import("./release-list.tsx")).ReleaseList);

/** The page of one service: a chart of its usage, its flame graph and its labels. */
export function ServiceView(): VNode {
  const service = useService();
  // Load the code of these parts in parallel with the totals, to avoid a layout shift.
  useLayoutEffect(() => [ChangeNotice, TypeCharts, LabelList].forEach(({ preload }) => preload()), []);
  const { data: totals, isLoading } = service.rangeTotals;
  // A filter that matches only other kinds of profiles must not switch the view away from CPU time.
  const wanted = useAddress().get("type", service.filters.length > 0 ? CPU_TYPE_ID : "");
  useTypeFallback(wanted, isLoading ? [] : (totals?.typeIds ?? []));
  return (
    <>
      <ContextBar service={service} />
      <Content key={service.name} service={service} />
    </>
  );
}

function ContextBar({ service }: ServiceProps): VNode {
  const { name, range, selection } = service;
  const address = useAddress();
  const { get } = address;
  const totals = service.rangeTotals.data;
  const event = service.changes.data?.events?.[0];
  const q = service.hasValidFilters ? formatFilters(labelFilters(service.filters)) : get("q");
  const sides =
    event && !service.window ? sidesOfEvent(event, range, q) : { a: q, b: q, ...comparedSides(service) };
  return (
    <div class="context">
      <h1 class="cut" title={name}>
        {shortServiceName(name)}
      </h1>
      <span class="quiet hide-phone">{totals?.language}</span>
      <TypePicker
        value={selection.typeId}
        includeIdle={selection.includeIdle}
        typeIds={totals?.typeIds ?? []}
        onChange={(id) => setParams({ type: typeParam(id), focus: "", fn: "" })}
      />
      <StackFilterChips />
      <FilterChips value={get("q")} onChange={(q) => setParams({ q })} service={name} range={range} />
      <span class="grow hide-phone" />
      {service.chart.data && <MissingSymbols service={service} />}
      {totals && !service.chart.isLoading && <RejectedProfiles serviceName={name} />}
      <a
        class="button"
        href={linkTo("compare", {
          service: name,
          type: get("type"),
          ...sides,
          ...stackFilterParams(address),
        })}
      >
        <Icon name="compare" />
        Compare
      </a>
      <ProfileExportMenu name={name} />
    </div>
  );
}

/**
 * Returns the URL parameters for the Compare page. Its sides are those of the explanation, or else
 * the window that the user selected in the chart, and an ordinary time or the time just before it.
 */
function comparedSides({ window, peak }: Service): Params {
  const { a: usual, selectionA: a, selectionB: b } = (!peak.isLoading && peak.data) || {};
  if (a && b) {
    const [older, newer] = [a, b].map(({ labelSelector }) => splitSelector(labelSelector).filters);
    return { a: older, b: newer, afrom: a.start, ato: a.end, bfrom: b.start, bto: b.end };
  }
  if (!window) return {};
  const { fromMs, toMs } = window;
  return {
    afrom: usual?.startMs ?? 2 * fromMs - toMs,
    ato: usual?.endMs ?? fromMs,
    bfrom: fromMs,
    bto: toMs,
  };
}

function Content({ service }: ServiceProps): VNode {
  const { selection, rangeTotals, selectionTotals } = service;
  const { get } = useAddress();
  if (!service.hasValidFilters) return <InvalidFilters />;
  if (rangeTotals.error) return <ErrorState error={rangeTotals.error} onRetry={rangeTotals.retry} />;
  const span = findId(service.filters, SPAN_LABELS);
  // The span may be in another service, profile type or time.
  if (span && selectionTotals.data && !selectionTotals.data.usage && !selectionTotals.isLoading)
    return (
      <div class="span-elsewhere fill">
        <SpanSearch id={span} isElsewhere />
      </div>
    );
  if (rangeTotals.data && !rangeTotals.data.usage && !rangeTotals.isLoading)
    return <NoProfiles service={service} totals={rangeTotals.data} />;
  const { name, filters, range, window, peak } = service;
  // The explanation of a window decides which graph to load.
  const isUndecided = window && peak.isLoading && get("graph") !== "profile";
  const profileOf = (shown: Selection): VNode => <Profile service={service} selection={shown} />;
  return (
    <div class="service">
      <div class="fill">
        <div>
          {filters.length > 0 && (
            <FilterMistakes service={name} filters={filters} range={range} param="q" hasProfiles />
          )}
        </div>
        <ChartPane service={service} />
        {(window || peak.data) && <PeakNotice service={service} />}
        {rangeTotals.data &&
          (window ? <WindowVerdict service={service} /> : <ChangeNotice service={service} />)}
        {service.showsDifference ? (
          <PeakDifference service={service} profileOf={profileOf} />
        ) : isUndecided ? (
          <div class="fill" aria-busy="true" />
        ) : (
          profileOf(selection)
        )}
      </div>
      <section class={get("panes") === "labels" ? "labels" : "labels hide-phone"} aria-label="Labels">
        {rangeTotals.data && <TypeCharts service={service} />}
        {rangeTotals.data?.omitsEbpf && profileType(selection.typeId).isCpu && <SourceNote />}
        {profileType(selection.typeId).isCpu && cpuCanIncludeWaiting(rangeTotals.data?.labels ?? []) && (
          <CpuWaitingNote />
        )}
        {service.changes.data && <ReleaseList service={service} />}
        {rangeTotals.data && <LabelList service={service} />}
        {service.changes.data?.versionLabel === "" && (
          <VersionHint language={rangeTotals.data?.language ?? ""} />
        )}
      </section>
    </div>
  );
}

function Profile({ service, selection }: ServiceProps & { readonly selection: Selection }): VNode {
  const { get } = useAddress();
  const totals = service.selectionTotals.data;
  const type = profileType(selection.typeId);
  const usage = totals?.profileTypes.find(({ profileTypeId }) => profileTypeId === type.id);
  const cause = service.peak.data?.explanation?.line;
  return (
    <ProfilePanel
      source={serverSource(selection)}
      format={type.formatTotal}
      gaugeTotal={type.isGauge ? (usage?.level ?? NaN) : undefined}
      unfilteredTotal={selection.filter && usage?.total}
      causes={cause && [cause.functionName]}
      versionCount={versionsOf(totals?.labels ?? [])?.valueCount}
      lines={
        <Lines
          selection={selection}
          functionName={get("fn")}
          line={Number(get("line"))}
          version={get("version")}
          events={service.changes.data?.events}
        />
      }
      hasLabelsTab
    />
  );
}
