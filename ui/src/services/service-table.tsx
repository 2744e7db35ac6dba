import { NO_PROFILES } from "@hearth/analysis";
import type { ChangeEvent, Release } from "@hearth/findings";
import { kindOf } from "@hearth/findings/checked-types";
import { longestActiveMs } from "@hearth/findings/ranking";
import { isCodeChange, isRegression } from "@hearth/findings/verdicts";
import { describeCoincidence, describeEvent, describeOtherTypes } from "@hearth/reports/text/event-sentences";
import {
  paramsOfAnomaly,
  toneOfEvent,
  sidesOfEvent,
  sidesOfRelease,
  unmentionedRelease,
} from "@hearth/reports/text/events";
import { shortServiceName } from "@hearth/reports/text/names";
import { formatChange, formatSigned } from "@hearth/reports/text/numbers";
import { isEquivalentType, profileType, typeParam } from "@hearth/reports/text/profile-types";
import type { TimeRange } from "@hearth/reports/text/time-range";
import { describeActivity, formatDuration, formatTime } from "@hearth/reports/text/times";
import { describeAcceptance, shortVersion, upgradeOf } from "@hearth/reports/text/verdicts";
import type { VNode } from "preact";
import { useState } from "preact/hooks";

import { linkTo, navigate, setParams, useAddress } from "../address/router.ts";
import { useIsPhone } from "../browser/layout.ts";
import { EventList } from "../changes/event-list.tsx";
import { LineLink, Sentence } from "../changes/finding-text.tsx";
import { keyOf } from "../changes/listed-events.ts";
import { Sparkline } from "../chart/sparkline.tsx";
import { useNow } from "../time/use-time-range.ts";
import { MIN_CHANGE, type LoadedOverview, type ServiceRow } from "./overview.ts";
import { canCompare, groupTypes, directionOf, serviceLink } from "./service-rows.ts";

/** More rows would make typing in the search field sluggish. */
const INITIAL_ROWS = 100;

interface RowProps {
  readonly overview: LoadedOverview;
  readonly row: ServiceRow;
}

export function ServiceTable({
  overview,
  rows,
}: {
  readonly overview: LoadedOverview;
  readonly rows: readonly ServiceRow[];
}): VNode {
  const { type, range } = overview;
  const spanMs = longestActiveMs(overview.rows);
  const [maxRows, setMaxRows] = useState(INITIAL_ROWS);
  const isPhone = useIsPhone();
  const period = formatDuration(range.toMs - range.fromMs);
  return (
    <>
      <table class="plain service-table">
        <thead>
          <tr>
            <SortHeader order="name" label="Service" />
            <th class="column-trend" title={canCompare(rows) ? `Gray is the previous ${period}` : undefined}>
              Trend
            </th>
            <SortHeader order="level" label={type.levelUnit || (type.isGauge ? "Per instance" : "Rate")} />
            <SortHeader order="delta" label={isPhone ? "Change" : `Mean vs. previous ${period}`} />
            <th class="column-event hide-phone">What happened</th>
            <th class="column-types hide-medium">Profiles</th>
          </tr>
        </thead>
        <tbody>
          {rows.slice(0, maxRows).map((row) => (
            <Row key={row.serviceName} overview={overview} row={row} spanMs={spanMs} />
          ))}
        </tbody>
      </table>
      {rows.length > maxRows && (
        <p class="services-note">
          <button class="button" onClick={() => setMaxRows(Infinity)}>
            Show all {rows.length} services
          </button>
        </p>
      )}
    </>
  );
}

function SortHeader({ order, label }: { readonly order: string; readonly label: string }): VNode {
  const isCurrent = useAddress().get("sort", "delta") === order;
  const direction = order === "name" ? "ascending" : "descending";
  return (
    <th class={`column-${order}`} aria-sort={isCurrent ? direction : undefined}>
      <button onClick={() => setParams({ sort: order === "delta" ? "" : order }, { replace: true })}>
        {label}
      </button>
    </th>
  );
}

function Row({ overview, row, spanMs }: RowProps & { readonly spanMs: number }): VNode {
  const { type, range } = overview;
  const { serviceName, typeId, listed } = row;
  const hasType = isEquivalentType(typeId, type.id);
  const link = serviceLink(row);
  const release = unmentionedRelease(
    row.releases,
    listed.map(({ event }) => event),
    range,
  );
  const anomaly = listed.find(({ event }) => event.isAnomaly || isRegression(event.finding));
  // The row's own chart has the previous period too, so it is kept if it shows the same line.
  const own =
    anomaly && (anomaly.event.place || !isEquivalentType(anomaly.typeId, typeId) || !hasType)
      ? anomaly
      : undefined;
  const hasTrend = [...row.points, ...row.previousPoints].some((level) => level !== NO_PROFILES);
  const open = ({ target }: Event): void => {
    if (!(target as Element).closest("a, button")) navigate(link);
  };
  return (
    <tr onClick={open}>
      <td class="column-name">
        <a class="cut" href={link} title={row.serviceName}>
          {shortServiceName(serviceName)}
        </a>
        <small class="quiet cut">{row.description}</small>
      </td>
      <td>
        {own ? (
          <>
            <Sparkline values={withGaps(own.points)} previous={[]} />
            <small class="quiet cut">
              {[profileType(own.typeId).name, own.event.place?.values[0]].filter(Boolean).join(" · ")}
            </small>
          </>
        ) : hasTrend ? (
          <Sparkline
            values={withGaps(row.points)}
            previous={row.previousLevel === undefined ? [] : withGaps(row.previousPoints)}
          />
        ) : (
          <small class="quiet">{hasType ? "too few profiles" : `no ${type.name} profiles`}</small>
        )}
      </td>
      <td class="column-level">
        {hasType && type.formatShortLevel(row.level)}
        <small class="quiet">{describeActivity(row.activeMs, spanMs)}</small>
      </td>
      <td class="column-delta">
        {hasType ? <PeriodChange overview={overview} row={row} /> : <span class="quiet">–</span>}
      </td>
      <td class="column-event">
        <EventList>
          {listed.map((each) => (
            <EventSummary key={keyOf(each)} {...each} service={serviceName} range={range} />
          ))}
        </EventList>
        {release && <ReleaseSummary service={serviceName} typeId={typeId} release={release} range={range} />}
        {listed.length === 0 && row.hasRecurringSpikes && <span class="quiet">Recurring spikes</span>}
      </td>
      <td class="quiet cut hide-medium">
        {Array.from(groupTypes(row.typeIds), ([name, ids], i) => (
          <>
            {i > 0 && ", "}
            <a class="link" tabIndex={-1} href={serviceLink({ ...row, typeId: ids.find(kindOf) ?? ids[0]! })}>
              {name}
            </a>
          </>
        ))}
      </td>
    </tr>
  );
}

function PeriodChange({ overview, row }: RowProps): VNode {
  const { level, previousLevel = 0, periodChange } = row;
  const direction = directionOf(row);
  // A phone has no room for a long unit, which heads the neighboring column anyway.
  const format = useIsPhone() ? overview.type.formatShortLevel : overview.type.formatLevel;
  if (level === 0 && !row.typeIds.includes(row.typeId)) return <span class="quiet">stopped</span>;
  if (periodChange === undefined) return <span class="quiet">no earlier data</span>;
  if (direction === 0 && Math.abs(periodChange) < MIN_CHANGE) return <span class="quiet">same</span>;
  // Like the percentage, the amount is about the time in which the service ran.
  const amount = formatSigned(previousLevel * periodChange, format);
  // The "What happened" column already shows a percentage, and a second one would confuse.
  if (row.events.some(({ type }) => type !== "spike"))
    return (
      <span class="quiet">
        {amount} <span class="period-change hide-phone" />
      </span>
    );
  // Color the number only if the service's own change and its change relative to the fleet (the
  // median of all services) have the same sign. For example, a service that fell less than the
  // fleet did stays gray.
  const color = direction * periodChange > 0 ? (direction > 0 ? "more" : "less") : "quiet";
  return (
    <span class={color}>
      <span class="hide-phone">{amount}</span> <span class="period-change">{formatChange(periodChange)}</span>
    </span>
  );
}

interface SummaryProps {
  readonly service: string;
  readonly typeId: string;
  readonly range: TimeRange;
}

function EventSummary({
  service,
  typeId,
  event,
  range,
}: SummaryProps & { readonly event: ChangeEvent }): VNode {
  const { headline, detail, time } = describeEvent(event, profileType(typeId), useNow());
  const cause = isCodeChange(event.finding) ? event.finding?.causes[0] : undefined;
  const isBlamed = event.release !== undefined || !event.isAnomaly;
  const isCauseInHeadline = isBlamed && event.finding?.verdict === "leak";
  // A leak's size is in its second sentence.
  const note =
    `${isCauseInHeadline ? detail : describeCoincidence(event)} ${describeOtherTypes(event)}`.trim();
  const page = { service, type: typeParam(typeId) };
  const link = isBlamed
    ? linkTo("compare", { ...page, ...sidesOfEvent(event, range) })
    : linkTo("service", { ...page, ...paramsOfAnomaly(event, range) });
  return (
    <div class={`event ${toneOfEvent(event)}`}>
      <a class="link" href={link} title="See which code is responsible">
        <Sentence text={headline} />
      </a>
      <small>
        {time}
        {cause ? (
          <>
            {(cause.callee || !isCauseInHeadline) && <Sentence text={` · \`${cause.functionName}\``} />}
            {cause.callee && <Sentence text={` calls \`${cause.callee}\``} />}
            {upgradeOf(cause) && ` · ${upgradeOf(cause)}`}
            {" · "}
            <LineLink service={service} typeId={typeId} cause={cause} version={event.release?.version} />
          </>
        ) : (
          // The page behind the link explains an anomaly better than a verdict without blame does.
          isBlamed && detail && <Sentence text={` · ${detail}`} />
        )}
      </small>
      {note && <small>{note}</small>}
      {event.finding?.acceptance && <small>{describeAcceptance(event.finding)}</small>}
    </div>
  );
}

/** Shows the verdict on a release with no detected change, so that users see it was checked. */
function ReleaseSummary({
  service,
  typeId,
  release,
  range,
}: SummaryProps & { readonly release: Release }): VNode | null {
  const nowMs = useNow();
  const { version, timeMs, finding } = release;
  if (!finding) return null;
  const { headline, detail } = finding;
  const link = linkTo("compare", { service, type: typeParam(typeId), ...sidesOfRelease(release, range) });
  return (
    <small class="checked-release quiet">
      {shortVersion(version)} arrived at {formatTime(timeMs, nowMs)}.{" "}
      <a class="link" href={link} title={finding.summary.replaceAll("`", "")}>
        <Sentence text={headline} />
      </a>{" "}
      {finding.verdict !== "unchanged" && <Sentence text={detail} />}
    </small>
  );
}

function withGaps(points: readonly number[]): number[] {
  return points.map((level) => (level === NO_PROFILES ? NaN : level));
}
