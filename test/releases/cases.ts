import type { ServiceChanges } from "@hearth/proto/hearth/v1";

import type { Run } from "./plan.ts";

/** Two runs of a service, which are replayed as two of its versions. */
export interface Case {
  readonly kind: Run["kind"] | "steady-heap";
  readonly before: Run;
  readonly after: Run;
}

export interface Outcome {
  readonly kind: Case["kind"];
  /** Whether an event blames the release. */
  readonly isAlarm: boolean;
  /** Whether such an event has the changed function as its first cause. */
  readonly namesFunction: boolean;
}

const MIN_FOUND_SHARE = 14 / 16;
const MAX_ALARM_SHARE = 4 / 40;

/** Pairs all unchanged runs with each other, and every other run with an unchanged one in turn. */
export function planCases(runs: readonly Run[]): Case[] {
  const unchanged = runs.filter(({ kind }) => kind === "unchanged");
  if (unchanged.length === 0) return [];
  const changed = runs
    .filter(({ kind }) => kind !== "unchanged")
    .map((after, index) => ({ kind: after.kind, before: unchanged[index % unchanged.length] as Run, after }));
  const pairs = unchanged.flatMap((before, index) =>
    unchanged.slice(index + 1).map((after) => ({ kind: "unchanged" as const, before, after })),
  );
  const steadyHeaps = runs.some(({ kind }) => kind === "leak")
    ? pairs.map((pair) => ({ ...pair, kind: "steady-heap" as const }))
    : [];
  return [...changed, ...pairs, ...steadyHeaps];
}

export function judge({ kind, after }: Case, { events }: Pick<ServiceChanges, "events">): Outcome {
  const alarm = events.find(({ release }) => release !== undefined);
  const named = alarm?.finding?.causes[0]?.functionName;
  return {
    kind,
    isAlarm: alarm !== undefined,
    namesFunction: named !== undefined && shortName(named) === after.change?.functionName,
  };
}

/** Removes the package, class or file from the name of a function. */
export function shortName(functionName: string): string | undefined {
  return functionName.split(/[.:]/u).at(-1);
}

export function isRight({ kind, isAlarm, namesFunction }: Outcome): boolean {
  return kind === "regression" || kind === "leak" ? namesFunction : !isAlarm;
}

export function summarize(outcomes: readonly Outcome[]): { lines: string[]; meetsGoals: boolean } {
  const rate = (kind: Case["kind"], counts: "isAlarm" | "namesFunction") => {
    const all = outcomes.filter((outcome) => outcome.kind === kind);
    const count = all.filter((outcome) => outcome[counts]).length;
    return { share: count / all.length, text: `${count} of ${all.length}` };
  };
  const found = rate("regression", "namesFunction");
  const alarms = rate("unchanged", "isAlarm");
  return {
    lines: [
      `Regressions with the right function first: ${found.text} (goal: at least 14 of 16)`,
      `Alarms on pairs of unchanged runs:         ${alarms.text} (goal: at most 4 of 40)`,
      `Alarms on shifts in the traffic mix:       ${rate("mix", "isAlarm").text}`,
      `Leaks with the right function first:       ${rate("leak", "namesFunction").text}`,
      `Alarms on the heaps of unchanged runs:     ${rate("steady-heap", "isAlarm").text}`,
    ],
    meetsGoals: found.share >= MIN_FOUND_SHARE && alarms.share <= MAX_ALARM_SHARE,
  };
}
