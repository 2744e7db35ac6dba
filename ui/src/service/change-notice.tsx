import type { ChangeEvent, PeakExplanation, Release } from "@hearth/findings";
import { evaluationOf, isCodeChange, isRegression } from "@hearth/findings/verdicts";
import type { Params } from "@hearth/reports/text/address";
import {
  describeCoincidence,
  describeEvent,
  sidesOfEvent,
  sidesOfRelease,
  unmentionedRelease,
  windowOfSpike,
} from "@hearth/reports/text/events";
import { addFilter, anyOf, formatFilters } from "@hearth/reports/text/filters";
import { profileType, typeParam } from "@hearth/reports/text/profile-types";
import { formatWindow } from "@hearth/reports/text/time-range";
import { formatRange, formatTime } from "@hearth/reports/text/times";
import { shortVersion, splitStatement, toneOf, type Tone } from "@hearth/reports/text/verdicts";
import type { ComponentChildren, VNode } from "preact";

import { linkTo, linkWith } from "../address/router.ts";
import { CheckStatus, CommitsLink, LineLink, Sentence, SourceLink } from "../changes/finding-text.tsx";
import { withoutReportedEvents } from "../changes/other-findings.ts";
import { OutlierLink } from "../changes/outlier-link.tsx";
import { useOtherFindings, useOutliers } from "../changes/use-changes.ts";
import { Icon } from "../controls/icon.tsx";
import { onDemand } from "../controls/on-demand.tsx";
import { useNow } from "../time/use-time-range.ts";
import type { ServiceProps } from "./use-service.ts";

const AcceptanceNote = onDemand(async () => (await import("./release-list.tsx")).AcceptanceNote);

interface TypedProps extends ServiceProps {
  readonly typeId: string;
}

/**
 * Describes regressions in other profile types, the most important event (a change in usage) with
 * its finding (the verdict on the code), the newest release, and an instance unlike its peers.
 */
export function ChangeNotice({ service }: ServiceProps): VNode {
  const { name, range, changes, rangeTotals } = service;
  const totals = rangeTotals.data;
  const other = useOtherFindings(
    totals && {
      type: totals.type,
      typeIds: totals.typeIds,
      range,
      serviceName: name,
      filters: service.matchers,
    },
  );
  const peers = useOutliers(
    totals && { type: totals.type, range, serviceName: name, filters: service.matchers },
  );
  // The explanation of the peak replaces the notices that name no function or release.
  const isExplained = service.peak.data?.difference !== undefined;
  const outlier = isExplained ? undefined : peers.data?.outliers[0];
  const findings = other.data?.findings ?? [];
  const typeId = changes.data?.type.id ?? "";
  const [event] = withoutReportedEvents(changes.data?.events ?? [], typeId, findings);
  const release = unmentionedRelease(
    changes.data ?? {},
    findings.map((each) => each.event),
    range,
  );
  return (
    <div class="change-notices">
      {findings.map((each) => (
        <EventNotice key={each.typeId} service={service} {...each} />
      ))}
      {event && (!isExplained || isCodeChange(event.finding) || event.coincidingRelease) && (
        <EventNotice service={service} typeId={typeId} event={event} />
      )}
      {release && <ReleaseNotice service={service} typeId={typeId} release={release} />}
      {outlier && (
        <div class="change-notice outlier" data-tone="more">
          <p>
            <OutlierLink outlier={outlier} />
          </p>
        </div>
      )}
      <CheckStatus queries={[changes, other]} />
    </div>
  );
}

/** Explains the time window selected on the chart, or else the highest peak if it is unusual. */
export function PeakNotice({ service }: ServiceProps): VNode | null {
  const { data, error, isLoading, retry } = service.peak;
  if (data && !isLoading && (service.window || data.difference))
    return <Explanation service={service} peak={data} />;
  if (!service.window || !(isLoading || error)) return null;
  return (
    <div class="change-notice peak-notice" aria-busy={isLoading}>
      <p class="quiet">
        {error ? `This window cannot be explained: ${error.message}` : "Comparing with the time around it…"}
      </p>
      {error && (
        <button class="button" onClick={retry}>
          Try again
        </button>
      )}
    </div>
  );
}

function EventNotice({ event, ...props }: TypedProps & { readonly event: ChangeEvent }): VNode {
  const { service, typeId } = props;
  const { finding, release } = event;
  const { headline, detail, time } = describeEvent(event, profileType(typeId), useNow());
  const tone = toneOf(finding);
  const cause = isCodeChange(finding) ? finding?.causes[0] : undefined;
  return (
    <Notice
      {...props}
      tone={event.isOver ? "quiet" : tone}
      sides={sidesOfEvent(event, service.range, service.matchers)}
      release={release}
    >
      <b>
        <Sentence text={headline} />
      </b>
      <br />
      <Sentence text={`${time}. ${detail}`} /> {cause?.reachedFrom && "The cost is at "}
      {cause && <LineLink service={service.name} typeId={typeId} cause={cause} version={release?.version} />}
      {event.type === "spike" && (
        <a class="link" href={linkWith(windowOfSpike(event))}>
          Explain this spike
        </a>
      )}
      {describeCoincidence(event)}
      <CommitsLink finding={finding} />
      {isRegression(finding) && !event.isOver && (
        <AcceptanceNote
          serviceName={service.name}
          version={release?.version ?? finding?.version ?? ""}
          acceptance={finding?.acceptance}
        />
      )}
    </Notice>
  );
}

function ReleaseNotice({ release, ...props }: TypedProps & { readonly release: Release }): VNode | null {
  const nowMs = useNow();
  const { version, timeMs, finding } = release;
  if (!finding) return null;
  return (
    <Notice
      {...props}
      tone={toneOf(finding)}
      sides={sidesOfRelease(release, props.service.range)}
      release={release}
    >
      <b>
        {shortVersion(version)} arrived at {formatTime(timeMs, nowMs)}.
      </b>{" "}
      <Sentence text={evaluationOf(finding)} />
    </Notice>
  );
}

interface NoticeProps extends TypedProps {
  readonly tone: Tone;
  readonly sides: Params;
  readonly release: Release | undefined;
  readonly children: ComponentChildren;
}

function Notice({ service, typeId, tone, sides, release, children }: NoticeProps): VNode {
  return (
    <div class="change-notice" data-tone={tone}>
      <p>{children}</p>
      <a
        class="button"
        href={linkTo("compare", { service: service.name, type: typeParam(typeId), ...sides })}
      >
        <Icon name="compare" />
        <span class="cut">
          {release?.label
            ? `Compare ${shortVersion(release.previousVersion)} with ${shortVersion(release.version)}`
            : "Compare with the time before"}
        </span>
      </a>
    </div>
  );
}

function Explanation({ service, peak }: ServiceProps & { readonly peak: PeakExplanation }): VNode {
  const { summary, labels, difference } = peak;
  const nowMs = useNow();
  const { headline, detail } = splitStatement(summary);
  // `b` is the time of the peak, and `a` the baseline that it is compared with.
  const [a, b] = [peak.a, peak.b].map((side) => side && { fromMs: side.startMs, toMs: side.endMs });
  const added = labels.map(({ name, values }) => anyOf(name, values));
  const narrowed = {
    q: formatFilters(added.reduce(addFilter, [...service.filters])),
    window: formatWindow(service.window ?? b),
  };
  const tone = difference && (difference.b > difference.a ? "more" : "less");
  return (
    <section class="change-notice peak-notice" aria-label="Explanation" data-tone={tone}>
      <p>
        <b>{headline}</b>{" "}
        {a && b && (
          <span class="quiet">
            {formatRange(b, nowMs)}, against {formatRange(a, nowMs)}
          </span>
        )}
        <br />
        <Sentence text={detail} />{" "}
        {difference?.hotspot && (
          <>
            {difference.hotspot.line > 0 && "See "}
            <SourceLink
              place={difference.hotspot}
              linkOf={(params) => linkWith({ ...narrowed, ...params })}
            />
          </>
        )}
      </p>
      {added.length > 0 && (
        <a class="button" href={linkWith(narrowed)} title={formatFilters(added)}>
          <span class="cut">Show only {labels.flatMap(({ values }) => values).join(", ")}</span>
        </a>
      )}
    </section>
  );
}
