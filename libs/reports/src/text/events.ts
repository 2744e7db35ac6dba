import type { ChangeEvent, Release, ServiceChanges } from "@hearth/findings";
import { asWord, evaluationOf, isCodeChange, isUndecided, type Statement } from "@hearth/findings/verdicts";

import type { Params } from "./address.ts";
import { equals, formatFilters, splitSelector } from "./filters.ts";
import { formatChange } from "./numbers.ts";
import { typeNoun, type ProfileType } from "./profile-types.ts";
import { formatWindow, type TimeRange } from "./time-range.ts";
import { formatRange, formatTime } from "./times.ts";
import { shortVersion } from "./verdicts.ts";

export interface EventText extends Statement {
  /** For example "Since 14:30". */
  readonly time: string;
}

/**
 * Describes an event (a lasting change, leak or spike) with the same words and numbers on every
 * screen. If its finding (the verdict on the code) says how much the code's cost changed, we leave
 * out `totalChange`, the change in overall usage, so that one event has one number.
 */
export function describeEvent(event: ChangeEvent, type: ProfileType, nowMs: number): EventText {
  const { totalChange, finding, after, timeMs } = event;
  if (event.type === "spike") {
    const period = formatRange({ fromMs: after.startMs, toMs: after.endMs }, nowMs);
    return {
      headline: `${Number((1 + totalChange).toFixed(1))}× ${typeNoun(type)}`,
      detail: "",
      time: `From ${period}`,
    };
  }
  // Without earlier profiles, the versions may have run side by side before profiling began.
  const since = finding?.isSideBySide && event.before.level === 0 ? "Seen since" : "Since";
  const time = event.isOver
    ? `From ${formatRange({ fromMs: timeMs, toMs: after.endMs }, nowMs)}, now over`
    : `${since} ${formatTime(timeMs, nowMs)}`;
  if (finding && (isCodeChange(finding) || finding.verdict === "uniform"))
    return { headline: finding.headline, detail: finding.detail, time };
  const headline = `${formatChange(totalChange)} ${typeNoun(type)} ${type.isGauge ? "per instance" : "in total"}`;
  return { headline, detail: finding ? evaluationOf(finding) : "", time };
}

/** Says what is known about a release that came with an event, but is not blamed for it. */
export function describeCoincidence({ finding, coincidingRelease }: ChangeEvent): string {
  if (!coincidingRelease || isCodeChange(finding)) return "";
  const verdict = isUndecided(finding)
    ? "it is not known whether it is responsible"
    : "nothing points to it as the cause";
  return `${asWord(shortVersion(coincidingRelease.version))} arrived at about the same time, but ${verdict}.`;
}

/**
 * Returns the newest release in a range, unless an event on screen is newer or mentions it. An
 * event about drift (cost that built up over several releases) mentions the last of those releases.
 */
export function unmentionedRelease(
  { events: [event] = [], releases }: Partial<ServiceChanges>,
  regressions: readonly ChangeEvent[],
  range: TimeRange,
): Release | undefined {
  const release = releases?.at(-1);
  const mentioned = [event?.release ?? event?.coincidingRelease, ...regressions.map((each) => each.release)];
  const isUnmentioned =
    release &&
    release.timeMs >= Math.max(range.fromMs, event?.timeMs ?? 0) &&
    !mentioned.some((each) => each?.version === release.version) &&
    event?.finding?.drift?.version !== release.version;
  return isUnmentioned ? release : undefined;
}

/**
 * Returns the Compare view's parameters for the two sides of an event.
 *
 * @param filters - the label matchers within which the event was found.
 */
export function sidesOfEvent(
  { finding, before, after }: ChangeEvent,
  range: TimeRange,
  filters = "",
): Params {
  // Limit each side to the length of the page's time range. That length has already been checked
  // against the tenant's maximum query length.
  const lengthMs = range.toMs - range.fromMs;
  return (
    sidesOfFinding(finding) ?? {
      ...(filters && { a: filters, b: filters }),
      afrom: Math.max(before.startMs, before.endMs - lengthMs),
      ato: before.endMs,
      bfrom: after.startMs,
      bto: Math.min(after.endMs, after.startMs + lengthMs),
    }
  );
}

/**
 * Returns the Service view's parameters that select a spike's time window on the chart. The view
 * compares a selected window with the time around it, and so shows which code caused the spike.
 */
export function windowOfSpike({ after }: ChangeEvent): Params {
  return { window: formatWindow({ fromMs: after.startMs, toMs: after.endMs }) };
}

/** Returns the Compare view's parameters for a release and its predecessor. */
export function sidesOfRelease(release: Release, range: TimeRange): Params {
  const { label, previousVersion, version, timeMs, finding } = release;
  const lengthMs = range.toMs - range.fromMs;
  const rangeShowsOldVersion = timeMs > range.fromMs + lengthMs / 10;
  return (
    sidesOfFinding(finding) ?? {
      a: formatFilters([equals(label, previousVersion)]),
      b: formatFilters([equals(label, version)]),
      afrom: rangeShowsOldVersion ? "" : timeMs - lengthMs,
      ato: rangeShowsOldVersion ? "" : timeMs,
      bfrom: rangeShowsOldVersion ? "" : timeMs,
      bto: rangeShowsOldVersion ? "" : Math.min(range.toMs, timeMs + lengthMs),
    }
  );
}

/** Returns the selections that the server compared, so that the view shows the same numbers. */
function sidesOfFinding(finding: Release["finding"]): Params | undefined {
  if (!finding?.a || !finding.b) return undefined;
  const { a, b } = finding;
  return {
    a: splitSelector(a.labelSelector).filters,
    b: splitSelector(b.labelSelector).filters,
    afrom: a.start,
    ato: a.end,
    bfrom: b.start,
    bto: b.end,
  };
}
