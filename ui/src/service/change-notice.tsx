import type { ChangeEvent, ChangeExplanation, Release } from "@hearth/findings";
import { evaluationOf, isCodeChange, isRegression, isUndecided } from "@hearth/findings/verdicts";
import type { Params } from "@hearth/reports/text/address";
import {
  describeCoincidence,
  describeEvent,
  sidesOfEvent,
  sidesOfRelease,
  unmentionedRelease,
  windowOfSpike,
} from "@hearth/reports/text/events";
import { profileType, typeParam } from "@hearth/reports/text/profile-types";
import { formatTime } from "@hearth/reports/text/times";
import { shortVersion, toneOf, type Tone } from "@hearth/reports/text/verdicts";
import type { ComponentChildren, VNode } from "preact";

import { linkTo, linkWith } from "../address/router.ts";
import { ExplanationFields } from "../changes/explanation-fields.tsx";
import { CheckStatus, CommitsLink, LineLink, lineLinks, Sentence } from "../changes/finding-text.tsx";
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
  const tone = toneOf(finding);
  // A leak that a scan has found was not compared with anything, so it has only a cause.
  const cause = isCodeChange(finding) && !finding?.explanation ? finding?.causes[0] : undefined;
  return (
    <Notice
      {...props}
      tone={event.isOver ? "quiet" : tone}
      sides={sidesOfEvent(event, service.range, service.matchers)}
      release={release}
      explanation={finding?.explanation}
    >
      <b>
        <Sentence text={headline} />
      </b>
      <br />
      <Sentence text={`${time}. ${detail}`} />{" "}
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
  readonly release: Release | undefined;
  readonly explanation: ChangeExplanation | undefined;
  readonly children: ComponentChildren;
}

function Notice({ service, typeId, tone, sides, release, explanation, children }: NoticeProps): VNode {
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
