import type { ChangeEvent, Place, Release } from "@hearth/findings";
import { levelText } from "@hearth/findings/amounts";
import {
  asWord,
  evaluationOf,
  isCodeChange,
  isOpen,
  isUndecided,
  type Statement,
} from "@hearth/findings/verdicts";
import { MINUTE_MS } from "@hearth/runtime/time-units";

import type { Params } from "./address.ts";
import { equals, formatFilters, splitSelector } from "./filters.ts";
import { formatChange } from "./numbers.ts";
import { profileType, typeNoun, type ProfileType } from "./profile-types.ts";
import { formatWindow, type TimeRange } from "./time-range.ts";
import { formatRange, formatTime } from "./times.ts";
import { shortVersion, type Tone, toneOf } from "./verdicts.ts";

export interface EventText extends Statement {
  /** For example "Since 14:30". */
  readonly time: string;
}

/** A list shows this many events of a service, and counts the rest, which would fill the screen. */
export const MAX_EVENTS = 3;
/** A place with more values is described by their number. */
const MAX_NAMED_VALUES = 3;

/**
 * Describes an event with the same words and numbers on every screen. An anomaly leads with its two
 * levels, unless a release is to blame. For a smaller change that a verdict has measured, we leave
 * out `totalChange`, the change in overall usage, so that one event has one number.
 */
export function describeEvent(event: ChangeEvent, type: ProfileType, nowMs: number): EventText {
  const { totalChange, finding, after, timeMs, endMs = after.endMs } = event;
  // Without earlier profiles, the versions may have run side by side before profiling began.
  const since = finding?.isSideBySide && event.before.level === 0 ? "Seen since" : "Since";
  const time = event.isOver
    ? `From ${formatRange({ fromMs: timeMs, toMs: endMs }, nowMs)}, now over`
    : `${since} ${formatTime(timeMs, nowMs)}`;
  const verdict = finding ? evaluationOf(finding) : "";
  if (event.isAnomaly) {
    const facts = describeAnomaly(event, type);
    if (!finding || !event.release)
      return { headline: facts, detail: event.type === "leak" ? (finding?.headline ?? "") : verdict, time };
    return {
      headline: finding.headline,
      detail: `${facts} ${event.type === "leak" ? "" : finding.detail}`.trim(),
      time,
    };
  }
  if (finding && (isCodeChange(finding) || finding.verdict === "uniform"))
    return { headline: finding.headline, detail: finding.detail, time };
  const headline = `${formatChange(totalChange)} ${typeNoun(type)} ${type.isGauge ? "per instance" : "in total"}`;
  return { headline, detail: verdict, time };
}

/** Returns a sentence such as "CPU rose from 0.2 cores to 1 core on pod=shop-2.". */
export function describeAnomaly(event: ChangeEvent, type: ProfileType): string {
  const { before, after, place, workload, isOver } = event;
  const [from, to] = [before, after].map(({ level }) => levelText(level, { profileTypeId: type.id }, 2));
  const within = workload ? ` in ${workload}` : "";
  if (place?.type === "new instance")
    return `${type.name} ${isOver ? "was" : "is"} ${to} on the new ${describePlace(place)}${within}, and ${from} on its peers.`;
  const where = place ? ` ${place.type === "endpoint" ? "in" : "on"} ${describePlace(place)}` : "";
  const subject = type.isGauge && !place ? `${type.name} per instance` : type.name;
  return `${subject} ${event.type === "leak" ? "grew" : "rose"} from ${from} to ${to}${where}${within}.`;
}

function describePlace({ label, values }: Place): string {
  const named = values.slice(0, MAX_NAMED_VALUES).map(asWord).join(", ");
  const more = values.length > MAX_NAMED_VALUES ? ` and ${values.length - MAX_NAMED_VALUES} more` : "";
  return `${asWord(label)}=${named}${more}${values.length > 1 ? " each" : ""}`;
}

/** Names the other profile types that show the same incident, or returns "". */
export function describeOtherTypes({ otherProfileTypeIds = [] }: ChangeEvent): string {
  const nouns = new Set(otherProfileTypeIds.map((id) => typeNoun(profileType(id))));
  return nouns.size > 0 ? `It also shows in ${[...nouns].join(" and in ")}.` : "";
}

/** An anomaly that goes on is red, whatever a verdict says, unless a user has accepted it. */
export function toneOfEvent({ isOver, isAnomaly, finding }: ChangeEvent): Tone {
  if (isOver) return "quiet";
  return isAnomaly && !finding?.acceptance ? "more" : toneOf(finding);
}

/**
 * The server orders the events of each profile type. This orders those of different types: current
 * regressions rank highest, then the anomalies that go on, those that are over, and the rest.
 */
export function urgencyOf(event: ChangeEvent | undefined): number {
  if (!event) return 0;
  const { isOver, isAnomaly, finding } = event;
  if (!isOver && isOpen(finding)) return 4;
  if (!isAnomaly || finding?.acceptance) return 1;
  return isOver ? 2 : 3;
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
  releases: readonly Release[] | undefined,
  events: readonly ChangeEvent[],
  range: TimeRange,
): Release | undefined {
  const release = releases?.at(-1);
  const mentions = (event: ChangeEvent): boolean =>
    [event.release, event.coincidingRelease, event.finding?.drift].some(
      (each) => each?.version === release?.version,
    );
  const isUnmentioned =
    release && release.timeMs >= Math.max(range.fromMs, events[0]?.timeMs ?? 0) && !events.some(mentions);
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

/** Returns the two periods that explain an anomaly. Only the baseline may lie outside `range`. */
export function periodsOf({ timeMs, before, after }: ChangeEvent, range: TimeRange) {
  const toMs = Math.min(after.endMs, range.toMs);
  const fromMs = Math.max(after.startMs, timeMs, range.fromMs);
  // The highest level may lie before the range.
  const window = fromMs < toMs ? { fromMs, toMs } : { fromMs: range.fromMs, toMs: range.fromMs + MINUTE_MS };
  const lengthMs = range.toMs - range.fromMs;
  return {
    window,
    baseline: { fromMs: Math.max(before.startMs, before.endMs - lengthMs), toMs: before.endMs },
  };
}

/**
 * Returns the Service view's parameters that select an anomaly's place and its two periods.
 *
 * @param filters - the label matchers within which the anomaly was found.
 */
export function paramsOfAnomaly(event: ChangeEvent, range: TimeRange, filters = ""): Params {
  const { window, baseline } = periodsOf(event, range);
  const q = [filters, ...(event.matchers ?? [])].filter(Boolean).join();
  return { q, window: formatWindow(window), baseline: formatWindow(baseline) };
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
