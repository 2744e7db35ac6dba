import type { ChangeEvent, Place } from "@hearth/findings";
import { levelText } from "@hearth/findings/amounts";
import { asWord, evaluationOf, isCodeChange, isUndecided, type Statement } from "@hearth/findings/verdicts";

import { formatChange } from "./numbers.ts";
import { profileType, typeNoun, type ProfileType } from "./profile-types.ts";
import { formatRange, formatTime } from "./times.ts";
import { shortVersion } from "./verdicts.ts";

export interface EventText extends Statement {
  /** For example "Since 14:30". */
  readonly time: string;
}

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

/** Says what is known about a release that came with an event, but is not blamed for it. */
export function describeCoincidence({ finding, coincidingRelease }: ChangeEvent): string {
  if (!coincidingRelease || isCodeChange(finding)) return "";
  const verdict = isUndecided(finding)
    ? "it is not known whether it is responsible"
    : "nothing points to it as the cause";
  return `${asWord(shortVersion(coincidingRelease.version))} arrived at about the same time, but ${verdict}.`;
}
