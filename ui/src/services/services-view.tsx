import type { OutlierReport } from "@hearth/findings";
import { typeParam } from "@hearth/wording/profile-types";
import { formatDuration } from "@hearth/wording/times";
import type { VNode } from "preact";
import { useEffect } from "preact/hooks";

import { linkTo, navigate, setParams, useAddress } from "../address/router.ts";
import { useProfileStats } from "../api/profile-stats.ts";
import type { Query } from "../api/use-query.ts";
import { every } from "../browser/clock.ts";
import { useOutliers } from "../changes/use-outliers.ts";
import { onDemand } from "../controls/on-demand.tsx";
import { CheckStatus } from "../changes/check-status.tsx";
import type { OtherFinding } from "../changes/other-findings.ts";
import { useOtherFindings } from "../changes/use-changes.ts";
import { useChecked } from "../changes/use-checked.ts";
import { EmptyState, Pane } from "../controls/pane.tsx";
import { SearchField } from "../controls/search-field.tsx";
import { TypePicker } from "../controls/type-picker.tsx";
import { SpanSearch } from "../samples/on-demand-span-search.ts";
import { parseSpanId } from "../selection/sample-ids.ts";
import { advanceNow, useRangeText, useTimeRange } from "../time/use-time-range.ts";
import { fetchOverview, type LoadedOverview } from "./fetch-overview.ts";
import { matchesSearch, sortRows, withFindings } from "./overview.ts";
import { serviceLink } from "./service-link.ts";
import { ServiceTable } from "./service-table.tsx";
import { ServicesExport } from "./services-export.tsx";
import { ShareBar } from "./share-bar.tsx";
import { summarizeChange, summarizeLevel, summarizeRegressions } from "./summary.ts";
import "./services.css";

/**
 * A range that ends at `now` is refreshed each time 1/90 of its length has passed, which is about
 * one step of a chart.
 */
const REFRESHES_PER_RANGE = 90;
const MIN_REFRESH_MS = 10_000;

const ArrivalsStrip = onDemand(async () => (await import("../arrivals/arrivals-strip.tsx")).ArrivalsStrip);
const FirstProfile = onDemand(async () => (await import("../onboarding/first-profile.tsx")).FirstProfile);
const RangeSuggestions = onDemand(
  async () => (await import("../controls/range-suggestions.tsx")).RangeSuggestions,
);
const ServiceNotes = onDemand(async () => (await import("./service-notes.tsx")).ServiceNotes);

export function ServicesView(): VNode {
  return useProfileStats()?.hasProfiles === false ? <FirstProfile /> : <ServiceList />;
}

function ServiceList(): VNode {
  const typeId = useAddress().get("type");
  const range = useTimeRange();
  const query = useChecked(["services", typeId, range], (skipChecks, signal) =>
    fetchOverview(typeId, { range, skipChecks }, signal),
  );
  // The findings of other types are loaded after the list, so that they don't delay it.
  const other = useOtherFindings(
    query.data && { type: query.data.type, typeIds: query.data.allTypeIds, range: query.data.range },
  );
  const outliers = useOutliers(query.data);
  const isChecking = query.isChecking || other.isChecking;
  const status = <CheckStatus queries={[query, other]} />;
  const refreshMs = Math.max(MIN_REFRESH_MS, (range.toMs - range.fromMs) / REFRESHES_PER_RANGE);
  const shouldRefresh = useRangeText().to === "now" && !query.isLoading && !isChecking && !outliers.isLoading;
  useEffect(() => (shouldRefresh ? every(refreshMs, advanceNow) : undefined), [shouldRefresh, refreshMs]);
  return (
    <>
      {!query.data && <h1 class="sr">Services</h1>}
      <Pane class="page" query={query}>
        {(overview) => (
          <Services
            overview={overview}
            findings={other.data?.findings ?? []}
            outliers={outliers}
            status={status}
          />
        )}
      </Pane>
      <ArrivalsStrip />
    </>
  );
}

interface ServicesProps {
  readonly overview: LoadedOverview;
  readonly findings: readonly OtherFinding[];
  readonly outliers: Query<OutlierReport>;
  readonly status: VNode;
}

function Services({ overview, findings, outliers, status }: ServicesProps): VNode {
  const { get } = useAddress();
  const { type, range } = overview;
  const search = get("find");
  const listed = withFindings(overview, findings, outliers.data?.outliers);
  const rows = sortRows(listed.rows, get("sort")).filter((row) => matchesSearch(row, search));
  const others = listed.others.filter((service) => matchesSearch(service, search));
  const matches = [...rows, ...others];
  const best = matches.find(({ serviceName }) => serviceName === search) ?? matches[0];
  const span = best ? undefined : parseSpanId(search);
  const isActive = overview.rows.some(({ level }) => level > 0);
  return (
    <>
      <div class="page-head services-head">
        <div>
          <h1>{isActive ? summarizeLevel(overview, type) : "Services"}</h1>
          {isActive && <p>{summarizeChange(overview, type, formatDuration(range.toMs - range.fromMs))}</p>}
          <b class="more">{summarizeRegressions(listed.rows)}</b>
        </div>
        {status}
        <SearchField label="Service, span or trace ID" onEnter={() => best && navigate(serviceLink(best))} />
        <TypePicker
          value={type.id}
          typeIds={overview.typeIds}
          onChange={(id) => setParams({ type: typeParam(id) })}
        />
        <ServicesExport overview={overview} rows={rows} />
      </div>
      {isActive && !span && <ShareBar overview={overview} search={search} />}
      {rows.length > 0 && <ServiceTable overview={overview} rows={rows} />}
      {span && <SpanSearch id={span} />}
      {!best && !span && (
        <EmptyState title={search ? `No service matches “${search}”` : "No profiles in this time range"}>
          <p>
            Is a service missing?{" "}
            <a class="link" href={linkTo("status")}>
              See what the server has received
            </a>
            .
          </p>
          <RangeSuggestions />
        </EmptyState>
      )}
      <ServiceNotes overview={overview} rows={rows} others={others} outliers={outliers} />
    </>
  );
}
