import type { ChangeEvent, Release } from "@hearth/findings";
import { isOpen } from "@hearth/findings/verdicts";
import { MINUTE_MS } from "@hearth/runtime/time-units";

import type { Params } from "./address.ts";
import { equals, formatFilters, splitSelector } from "./filters.ts";
import { formatWindow, type TimeRange } from "./time-range.ts";
import { type Tone, toneOf } from "./verdicts.ts";

/** A list shows this many events of a service, and counts the rest, which would fill the screen. */
export const MAX_EVENTS = 3;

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
