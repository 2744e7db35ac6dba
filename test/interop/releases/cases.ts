import { commonTypeId } from "@hearth/labels/known-types";
import type { ChangeEvent, ServiceChanges } from "@hearth/proto/hearth/v1";

import { hasDoubleLoad, type Run } from "./plan.ts";

/** Two runs of a service, which are replayed as two of its versions. */
export interface Case {
  readonly kind: Run["kind"];
  readonly before: Run;
  readonly after: Run;
}

export interface Outcome {
  readonly kind: Case["kind"];
  readonly doublesLoad: boolean;
  /** The profile types in which an event blames the release. Any of them is an alarm. */
  readonly alarmTypes: readonly string[];
  /** Whether the alarm of the type that was made worse has the changed function as first cause. */
  readonly namesFunction: boolean;
}

const MIN_FOUND_SHARE = 14 / 16;
const MAX_ALARM_SHARE = 2 / 40;

/**
 * Pairs all unchanged runs with each other, and every other run with an unchanged one at the usual
 * load.
 */
export function planCases(runs: readonly Run[]): Case[] {
  const unchanged = runs.filter(({ kind }) => kind === "unchanged");
  const usual = unchanged.filter((run) => !hasDoubleLoad(run));
  if (usual.length === 0) return [];
  const changed = runs
    .filter(({ kind }) => kind !== "unchanged")
    .map((after, index) => ({ kind: after.kind, before: usual[index % usual.length] as Run, after }));
  const pairs = unchanged.flatMap((before, index) =>
    unchanged.slice(index + 1).map((after) => ({ kind: "unchanged" as const, before, after })),
  );
  return [...changed, ...pairs];
}

/**
 * @param listed - the entries of `ListChanges` for the case's service, one per profile type.
 * @param profileType - the type in which the changed function has to be named.
 */
export function classify(
  { kind, after }: Case,
  listed: readonly ServiceChanges[],
  profileType: string,
): Outcome {
  const own = listed.find(({ profileTypeId }) => profileTypeId === commonTypeId(profileType));
  const named = own && alarmOf(own)?.finding?.causes[0]?.functionName;
  return {
    kind,
    doublesLoad: hasDoubleLoad(after),
    alarmTypes: listed.filter((changes) => alarmOf(changes)).map(({ profileTypeId }) => profileTypeId),
    namesFunction: named !== undefined && shortName(named) === after.change?.functionName,
  };
}

export function alarmOf({ events }: ServiceChanges): ChangeEvent | undefined {
  return events.find(({ release }) => release !== undefined);
}

/** Removes the package, class or file from the name of a function. */
export function shortName(functionName: string): string | undefined {
  return functionName.split(/[.:]/u).at(-1);
}

export function isRight(outcome: Outcome): boolean {
  return outcome.kind === "regression" || outcome.kind === "leak" ? isFound(outcome) : !isAlarm(outcome);
}

export function summarize(outcomes: readonly Outcome[]): { lines: string[]; meetsGoals: boolean } {
  const {
    regression = [],
    unchanged = [],
    mix = [],
    leak = [],
  } = Object.groupBy(outcomes, ({ kind }) => kind);
  const doubled = unchanged.filter(({ doublesLoad }) => doublesLoad);
  const found = rate(regression, isFound);
  const alarms = rate(unchanged, isAlarm);
  const byType = [...new Set(unchanged.flatMap(({ alarmTypes }) => alarmTypes))].map(
    (type) => `  in ${type}: ${unchanged.filter(({ alarmTypes }) => alarmTypes.includes(type)).length}`,
  );
  return {
    lines: [
      `Regressions with the right function first: ${found.text} (goal: at least 14 of 16)`,
      `Alarms on pairs of unchanged runs:         ${alarms.text} (goal: at most 2 of 40)`,
      `  on those in which the load doubles:      ${rate(doubled, isAlarm).text}`,
      ...byType,
      `Alarms on shifts in the traffic mix:       ${rate(mix, isAlarm).text}`,
      `Leaks with the right function first:       ${rate(leak, isFound).text}`,
    ],
    meetsGoals: found.share >= MIN_FOUND_SHARE && alarms.share <= MAX_ALARM_SHARE,
  };
}

function rate(
  all: readonly Outcome[],
  counts: (outcome: Outcome) => boolean,
): { share: number; text: string } {
  const count = all.filter(counts).length;
  return { share: count / all.length, text: `${count} of ${all.length}` };
}

function isAlarm({ alarmTypes }: Outcome): boolean {
  return alarmTypes.length > 0;
}

function isFound({ namesFunction }: Outcome): boolean {
  return namesFunction;
}
