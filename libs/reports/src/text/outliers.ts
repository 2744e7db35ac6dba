import type { Outlier } from "@hearth/findings";
import { asWord, type Statement } from "@hearth/findings/verdicts";

import type { Params } from "./address.ts";
import { equals, formatFilters } from "./filters.ts";
import { profileType, typeParam } from "./profile-types.ts";
import { formatWindow } from "./time-range.ts";
import { formatRange, formatTime } from "./times.ts";

/** Describes an instance that departs from its peers, with the same words on every screen. */
export function describeOutlier(outlier: Outlier, nowMs: number): Statement {
  const { label, instance, startMs: fromMs, endMs: toMs, usualLevel, level, peerLevel } = outlier;
  // A level is CPU time per second, or the bytes of a heap.
  const { isGauge, formatLevel } = profileType(outlier.profileTypeId);
  const name = `${label}=${asWord(instance)}`;
  const period = formatRange({ fromMs, toMs }, nowMs);
  return {
    headline: isGauge
      ? `The live heap of ${name} grew from ${formatLevel(usualLevel)} to ${formatLevel(level)}.`
      : `${name} used ${formatLevel(level)} instead of its usual ${formatLevel(usualLevel)}.`,
    detail: `From ${period}. Its peers typically ${isGauge ? "held" : "used"} ${formatLevel(peerLevel)}.`,
  };
}

/** Returns the Service view's parameters that select an outlier and the time of its departure. */
export function outlierParams({
  serviceName,
  profileTypeId,
  label,
  instance,
  startMs,
  endMs,
}: Outlier): Params {
  return {
    service: serviceName,
    type: typeParam(profileTypeId),
    q: formatFilters([equals(label, instance)]),
    window: formatWindow({ fromMs: startMs, toMs: endMs }),
  };
}

/** Warns that only the end of the time range was searched for outliers. */
export function describeComparedTime(comparedFromMs: number, nowMs: number): string {
  return `Instances were compared with their peers only since ${formatTime(comparedFromMs, nowMs)}. To look further back, choose fewer services or an earlier range.`;
}
