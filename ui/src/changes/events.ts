import type { ChangeEvent } from "@hearth/analysis";

import type { Params } from "../address/address.ts";
import { formatChange } from "../format/numbers.ts";
import { typeNoun, type ProfileType } from "../format/profile-types.ts";
import { formatRange, formatTime } from "../format/times.ts";
import { equals, formatFilters } from "../selection/filters.ts";
import type { TimeRange } from "../time/time-range.ts";

/** A sentence about an event, in two parts so that the first can be emphasized. */
export interface EventText {
  readonly headline: string;
  readonly detail: string;
}

/** Describes an event with the same words and numbers on every screen. */
export function describeEvent(event: ChangeEvent, type: ProfileType, nowMs: number): EventText {
  const { totalChange, release, after } = event;
  const subject = typeNoun(type);
  const scope = type.isGauge ? "per instance" : "in total";
  if (event.type === "spike") {
    const period = formatRange({ fromMs: after.startMs, toMs: after.endMs }, nowMs);
    return { headline: `${Number((1 + totalChange).toFixed(1))}× ${subject} from ${period}`, detail: "" };
  }
  const change = `${formatChange(totalChange)} ${subject} ${scope} ${event.isOver ? "after" : "since"}`;
  const end = event.isOver ? `, until ${formatTime(after.endMs, nowMs)}` : "";
  return release
    ? {
        headline: `${change} ${shortVersion(release.version)} arrived`,
        detail: ` at ${formatTime(release.timeMs, nowMs)}${end}`,
      }
    : { headline: `${change} ${formatTime(event.timeMs, nowMs)}`, detail: end };
}

/** Abbreviates a Git commit hash, and leaves other versions unchanged. */
export function shortVersion(version: string): string {
  return /^[\da-f]{40}$/u.test(version) ? version.slice(0, 7) : version;
}

/** Returns the Compare view's parameters for the two sides of an event. */
export function sidesOfEvent({ release, before, after }: ChangeEvent, range: TimeRange): Params {
  // Limit each side to the length of the page's time range. That length has already been checked
  // against the tenant's maximum query length.
  const lengthMs = range.toMs - range.fromMs;
  const times = {
    afrom: Math.max(before.startMs, before.endMs - lengthMs),
    ato: before.endMs,
    bfrom: after.startMs,
    bto: Math.min(after.endMs, after.startMs + lengthMs),
  };
  if (!release) return times;
  const rangeShowsOldVersion = release.timeMs > range.fromMs + lengthMs / 10;
  return {
    a: formatFilters([equals(release.label, release.previousVersion)]),
    b: formatFilters([equals(release.label, release.version)]),
    ...(!rangeShowsOldVersion && times),
  };
}
