import type { Finding, ServiceChanges } from "@hearth/proto/hearth/v1";
import { systemClock } from "@hearth/runtime";

import { print } from "../../faults/cluster/print.ts";
import { alarmOf, isRight, classify, planCases, type Case, type Outcome } from "./cases.ts";
import type { Run } from "./plan.ts";
import { measuredChange, readRecording, recordingPath } from "./recording.ts";
import { replay, type Target, type TimedClip } from "./replay.ts";
import type { Service } from "./service.ts";
import { clipsOf, sideOf } from "./upload-clips.ts";

/** Replays each case that the recorded `runs` allow as a service of its own, and prints a line. */
export async function evaluate(
  service: Service,
  runs: readonly Run[],
  { setDir, target }: { readonly setDir: string; readonly target: Target },
  signal: AbortSignal,
): Promise<Outcome[]> {
  const outcomes: Outcome[] = [];
  for (const pair of planCases(runs)) {
    const side = async (run: Run): Promise<TimedClip[]> =>
      sideOf(await clipsOf(readRecording(recordingPath(setDir, service, run)).uploads));
    const leakType = pair.kind === "leak" ? service.leak?.profileType : undefined;
    const history = {
      serviceName: `${service.name}-${nameOf(pair)}`,
      profileType: leakType ?? "",
      before: await side(pair.before),
      after: await side(pair.after),
    };
    const listed = await replay(target, history, systemClock.nowMs(), signal);
    const outcome = classify(pair, listed, leakType ?? service.cpuProfileType);
    outcomes.push(outcome);
    const measured = measuredChange(readRecording(recordingPath(setDir, service, pair.after)));
    const truth =
      measured === undefined ? "" : `; measured ${percent(measured)} in ${pair.after.change?.functionName}`;
    const verdicts = listed.map(
      (changes) => `${changes.profileTypeId.split(":", 2).join(":")} ${describe(findingOf(changes))}`,
    );
    print(`${isRight(outcome) ? "ok   " : "WRONG"} ${history.serviceName}: ${verdicts.join("; ")}${truth}`);
  }
  return outcomes;
}

function nameOf({ kind, before, after }: Case): string {
  if (kind !== "unchanged") return after.name;
  return [kind, ...[before, after].map(({ name }) => name.split("-").at(-1))].join("-");
}

/** A release that is not blamed has no event, but still has a verdict. */
function findingOf(changes: ServiceChanges): Finding | undefined {
  return alarmOf(changes)?.finding ?? changes.releases.at(-1)?.finding;
}

function describe(finding: Finding | undefined): string {
  if (finding === undefined) return "no verdict";
  const [cause] = finding.causes;
  if (cause === undefined) return finding.verdict;
  const place = cause.file === "" && cause.line === 0 ? "" : ` (${cause.file}:${cause.line})`;
  const interval = `${percent(finding.changeLow)} to ${percent(finding.changeHigh)}`;
  return `${finding.verdict}, ${percent(finding.change)} (${interval}), ${cause.functionName}${place}`;
}

export function percent(fraction: number): string {
  return `${fraction < 0 ? "" : "+"}${Math.round(100 * fraction)}%`;
}
