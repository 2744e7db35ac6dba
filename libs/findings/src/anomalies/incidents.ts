/*
 * One incident shows in many lines: in an instance and in its service's total, in CPU time and in
 * allocations. This file makes one entry of them, in the place and the type that say the most.
 */
import { isGauge } from "@hearth/analysis";
import { largest, mean } from "@hearth/analysis/statistics";
import { MINUTE_MS } from "@hearth/runtime/time-units";

import type { ChangeEvent } from "../changes/change-report.ts";
import { ALLOCATIONS, CHECKED_KINDS, kindOf } from "../checked-types.ts";
import { ANOMALY } from "../thresholds.ts";
import { isCodeChange, isRegression } from "../verdicts.ts";
import { factorChange, gainOf } from "./candidates.ts";
import type { PlacedAnomaly } from "./places.ts";

export interface TypedEvent extends ChangeEvent {
  readonly profileTypeId: string;
}

/** Two lines that show the same step agree on its time to within this many steps. */
const TOLERANCE_STEPS = 3;

/**
 * Joins the events that the checks have judged with the anomalies of the total, in one type. A
 * verdict adds to an anomaly, whose measured levels are kept.
 */
export function withVerdicts(
  anomalies: readonly ChangeEvent[],
  checked: readonly ChangeEvent[],
  stepMs: number,
): ChangeEvent[] {
  const unchecked = new Set(anomalies);
  const joined = checked.map((event) => {
    const isRise = (isRegression(event.finding) || gainOf(event) > 0) && !event.finding?.drift;
    const anomaly = isRise && [...unchecked].find((each) => isAtSameTime(each, event, stepMs));
    if (!anomaly) return event;
    unchecked.delete(anomaly);
    // A regression can outlast its anomaly, such as a leak whose instances have just restarted.
    if (anomaly.isOver !== event.isOver) return event;
    const { timeMs, before, after, totalChange } = anomaly;
    return {
      ...anomaly,
      ...event,
      isAnomaly: true,
      before,
      after,
      totalChange,
      ...(!event.release && { timeMs }),
    };
  });
  return [...joined, ...unchecked];
}

/**
 * Moves each event of the total to the instances or the endpoint that have most of it, and adds the
 * anomalies that are too small to show in the total.
 *
 * @param weight - the total's rise per rise of one instance, which is below 1 if it is a mean.
 */
export function withPlaces(
  events: readonly ChangeEvent[],
  anomalies: { readonly instances: readonly PlacedAnomaly[]; readonly endpoints: readonly PlacedAnomaly[] },
  { stepMs, weight }: { readonly stepMs: number; readonly weight: number },
): (ChangeEvent | PlacedAnomaly)[] {
  const isTogether = (a: ChangeEvent, b: ChangeEvent): boolean => isAtSameTime(a, b, stepMs);
  const places = [
    ...groupsOf(anomalies.instances, isTogether).map(joinPlaces),
    ...groupsOf(anomalies.endpoints, isTogether).map((group) => largest(group, gainOf)!),
  ];
  const isRise = (event: ChangeEvent): boolean => isRegression(event.finding) || gainOf(event) > 0;
  const located = events.map((event) => {
    const own = places.find(
      (each) => isTogether(each, event) && weight * totalGainOf(each) > gainOf(event) / 2,
    );
    // A release that is to blame is the better name for the instances that run it.
    if (!own || !isRise(event) || event.release || event.finding?.drift) return event;
    const { finding, coincidingRelease, isOver } = event;
    // Any other verdict is about the whole service, and would only distract from the place.
    const verdict = finding && isCodeChange(finding) && { finding, isOver };
    return { ...own, ...verdict, ...(coincidingRelease && { coincidingRelease }) };
  });
  const unseen = places.filter((each) => !events.some((event) => isRise(event) && isTogether(each, event)));
  return [...located, ...groupsOf(unseen, isTogether).map(([first]) => first!)];
}

/** Keeps one of a service's events for each incident, and notes the types of the others in it. */
export function oneTypePerIncident(
  events: readonly TypedEvent[],
  stepMs: number,
  sharesCode: (a: TypedEvent, b: TypedEvent) => boolean,
): TypedEvent[] {
  const isSameIncident = (a: TypedEvent, b: TypedEvent): boolean =>
    a.profileTypeId !== b.profileTypeId &&
    a.isOver === b.isOver &&
    a.workload === b.workload &&
    [a, b].every((each) => isRegression(each.finding) || gainOf(each) > 0) &&
    // Regressions that have the same cause were merged already.
    !(isRegression(a.finding) && isRegression(b.finding)) &&
    !areApart(a, b) &&
    Math.abs(a.timeMs - b.timeMs) <= Math.min(toleranceMs(a, b, stepMs), Math.max(ANOMALY.briefMs, stepMs)) &&
    sharesCode(a, b);
  const regressionsFirst = events.toSorted((a, b) => +isRegression(b.finding) - +isRegression(a.finding));
  return groupsOf(regressionsFirst, isSameIncident, "all").map((group) => {
    const main = mostTelling(group);
    const otherProfileTypeIds = group.filter((each) => each !== main).map((each) => each.profileTypeId);
    return otherProfileTypeIds.length > 0 ? { ...main, otherProfileTypeIds } : main;
  });
}

/**
 * Time that is spent says the most, unless memory or goroutines grow faster than it. Allocations
 * accompany almost any work, so they come last.
 */
function mostTelling(group: readonly TypedEvent[]): TypedEvent {
  const rankOf = ({ profileTypeId }: TypedEvent): number => CHECKED_KINDS.indexOf(kindOf(profileTypeId)!);
  const ranked = group.toSorted((a, b) => rankOf(a) - rankOf(b));
  const times = ranked.filter(({ profileTypeId: id }) => !isGauge(id) && kindOf(id) !== ALLOCATIONS);
  // Wall time includes CPU time and waits for locks, so it is chosen only if it has much more.
  const time = times.find((each) => totalGainOf(each) >= Math.max(...times.map(totalGainOf)) / 2);
  const factorOf = ({ before, after, profileTypeId }: TypedEvent): number =>
    after.level / (before.level + (kindOf(profileTypeId)?.minRise ?? 0));
  const leak = ranked.find((each) => each.type === "leak" && factorOf(each) >= (time ? factorOf(time) : 0));
  const regression = group.find(({ finding }) => isRegression(finding));
  // Goroutines that pile up also hold memory, and a check of the heap may notice that first.
  const isSymptom =
    regression?.finding?.verdict === "leak" &&
    !regression.release &&
    leak &&
    factorOf(leak) > factorOf(regression);
  return (isSymptom ? leak : regression) ?? leak ?? time ?? ranked[0]!;
}

/** Tells whether two events are on different instances. */
function areApart({ place: a }: ChangeEvent, { place: b }: ChangeEvent): boolean {
  return a !== undefined && a.label === b?.label && !a.values.some((value) => b.values.includes(value));
}

function isAtSameTime(a: ChangeEvent, b: ChangeEvent, stepMs: number): boolean {
  const overlaps = Math.max(a.timeMs, b.timeMs) < Math.min(a.endMs ?? Infinity, b.endMs ?? Infinity);
  return overlaps && Math.abs(a.timeMs - b.timeMs) <= toleranceMs(a, b, stepMs);
}

/** The start of a gradual rise is less certain, and a smaller place shows it earlier. */
function toleranceMs(a: ChangeEvent, b: ChangeEvent, stepMs: number): number {
  const leastMs = Math.max(TOLERANCE_STEPS * MINUTE_MS, stepMs);
  return Math.max(leastMs, ...[a, b].map(({ timeMs, after }) => after.startMs - timeMs));
}

/** Puts each item into the first group with whose members it belongs: with some, or with all. */
function groupsOf<Item>(
  items: readonly Item[],
  belongs: (a: Item, b: Item) => boolean,
  members: "some" | "all" = "some",
): Item[][] {
  const groups: Item[][] = [];
  for (const item of items) {
    const fits = (other: Item): boolean => belongs(other, item);
    const group = groups.find((each) => (members === "some" ? each.some(fits) : each.every(fits)));
    if (group) group.push(item);
    else groups.push([item]);
  }
  return groups;
}

/** Describes the instances that rose together by their mean. */
function joinPlaces(all: readonly PlacedAnomaly[]): PlacedAnomaly {
  const lasting = all.filter(({ isOver }) => !isOver);
  const own = (lasting.length > 0 ? lasting : all).toSorted((a, b) => gainOf(b) - gainOf(a));
  const [main] = own as [PlacedAnomaly];
  const group = own.filter(({ place }) => place.label === main.place.label);
  const [before, after] = (["before", "after"] as const).map((key) => ({
    ...main[key],
    level: mean(group.map((each) => each[key].level)),
  })) as [ChangeEvent["before"], ChangeEvent["after"]];
  return {
    ...main,
    timeMs: Math.min(...all.map(({ timeMs }) => timeMs)),
    before,
    after,
    totalChange: factorChange(before.level, after.level),
    place: { ...main.place, values: [...new Set(group.flatMap(({ place }) => place.values))] },
  };
}

function totalGainOf(event: ChangeEvent): number {
  return gainOf(event) * (event.place?.values.length ?? 1);
}
