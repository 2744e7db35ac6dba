import type { ChangeEvent, ChangeExplanation, Release } from "@hearth/findings";
import { evaluationOf, isCodeChange, isRegression, isUndecided } from "@hearth/findings/verdicts";
import type { Params } from "@hearth/reports/text/address";
import { describeCoincidence, describeEvent, describeOtherTypes } from "@hearth/reports/text/event-sentences";
import {
  paramsOfAnomaly,
  toneOfEvent,
  sidesOfEvent,
  sidesOfRelease,
  unmentionedRelease,
} from "@hearth/reports/text/events";
import { profileType, typeParam } from "@hearth/reports/text/profile-types";
import { formatTime } from "@hearth/reports/text/times";
import { shortVersion, toneOf, type Tone } from "@hearth/reports/text/verdicts";
import type { ComponentChildren, VNode } from "preact";

import { linkTo } from "../address/router.ts";
import { CheckStatus } from "../changes/check-status.tsx";
import { EventList } from "../changes/event-list.tsx";
import { ExplanationFields } from "../changes/explanation-fields.tsx";
import { CommitsLink, LineLink, lineLinks, Sentence } from "../changes/finding-text.tsx";
import { keyOf, mostUrgent } from "../changes/listed-events.ts";
import { useAllEvents } from "../changes/use-changes.ts";
import { Icon } from "../controls/icon.tsx";
import { onDemand } from "../controls/on-demand.tsx";
import { useNow } from "../time/use-time-range.ts";
import type { ServiceProps } from "./use-service.ts";

const AcceptanceNote = onDemand(async () => (await import("./release-list.tsx")).AcceptanceNote);

interface TypedProps extends ServiceProps {
  readonly typeId: string;
}

/** Describes a service's most urgent events with their verdicts, and its newest release. */
export function ChangeNotice({ service }: ServiceProps): VNode {
  const { name, range, changes, rangeTotals } = service;
  const totals = rangeTotals.data;
  const all = useAllEvents(
    totals && { type: totals.type, range, serviceName: name, filters: service.matchers },
  );
  const typeId = changes.data?.type.id ?? "";
  const own = (changes.data?.events ?? []).map((event) => ({ serviceName: name, typeId, event, points: [] }));
  const listed = mostUrgent(all.data?.events ?? own);
  const release = unmentionedRelease(
    changes.data?.releases,
    listed.map(({ event }) => event),
    range,
  );
  // The explanation of the peak replaces the notices that name no function or release.
  const isExplained = service.peak.data?.difference !== undefined;
  const shown = listed.filter(
    ({ event, typeId: id }) =>
      !isExplained || id !== typeId || isCodeChange(event.finding) || event.coincidingRelease,
  );
  return (
    <div class="change-notices">
      <EventList>
        {shown.map((each) => (
          <EventNotice key={keyOf(each)} service={service} {...each} />
        ))}
      </EventList>
      {release && <ReleaseNotice service={service} typeId={typeId} release={release} />}
      <CheckStatus queries={[changes, all]} />
    </div>
  );
}

/** Adds blame to the explanation of a window, if the code has changed since its baseline. */
export function WindowVerdict({ service }: ServiceProps): VNode | null {
  const { window, changes } = service;
  if (!window || !changes.data) return null;
  const event = changes.data.events?.find(
    ({ finding, timeMs, after, isOver }) =>
      isCodeChange(finding) &&
      timeMs > (service.periods?.a.fromMs ?? Infinity) &&
      timeMs < window.toMs &&
      (!isOver || after.endMs > window.fromMs),
  );
  return event ? <EventNotice service={service} typeId={changes.data.type.id} event={event} /> : null;
}

function EventNotice({ event, ...props }: TypedProps & { readonly event: ChangeEvent }): VNode {
  const { service, typeId } = props;
  const { finding, release } = event;
  const { headline, detail, time } = describeEvent(event, profileType(typeId), useNow());
  const anomaly = event.isAnomaly && !release && paramsOfAnomaly(event, service.range, service.matchers);
  // A leak that a scan has found was not compared with anything, so it has only a cause.
  const cause = isCodeChange(finding) && !finding?.explanation ? finding?.causes[0] : undefined;
  return (
    <Notice
      {...props}
      tone={toneOfEvent(event)}
      sides={sidesOfEvent(event, service.range, service.matchers)}
      anomaly={anomaly || undefined}
      release={release}
      explanation={finding?.explanation}
    >
      <b>
        <Sentence text={headline} />
      </b>
      <br />
      <Sentence text={`${time}. ${detail}`} />{" "}
      {cause && <LineLink service={service.name} typeId={typeId} cause={cause} version={release?.version} />}
      {describeCoincidence(event)} {describeOtherTypes(event)}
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
      explanation={isUndecided(finding) ? finding.explanation : undefined}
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
  /** If these are given, the button explains an anomaly on this page, and opens no comparison. */
  readonly anomaly?: Params | undefined;
  readonly release: Release | undefined;
  readonly explanation: ChangeExplanation | undefined;
  readonly children: ComponentChildren;
}

function Notice({
  service,
  typeId,
  tone,
  sides,
  anomaly,
  release,
  explanation,
  children,
}: NoticeProps): VNode {
  const page = { service: service.name, type: typeParam(typeId) };
  return (
    <div class="change-notice" data-tone={tone}>
      <p>{children}</p>
      <a
        class="button"
        href={anomaly ? linkTo("service", { ...page, ...anomaly }) : linkTo("compare", { ...page, ...sides })}
      >
        <Icon name="compare" />
        <span class="cut">
          {anomaly
            ? "Explain this"
            : release?.label
              ? `Compare ${shortVersion(release.previousVersion)} with ${shortVersion(release.version)}`
              : "Compare with the time before"}
        </span>
      </a>
      {/* The page has room for one explanation, and that of the graph comes first. */}
      {explanation && !service.peak.data?.difference && (
        <ExplanationFields
          explanation={explanation}
          linkOf={lineLinks(service.name, typeId, release?.version)}
        />
      )}
    </div>
  );
}
