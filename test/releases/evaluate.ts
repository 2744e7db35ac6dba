import type { Finding, ServiceChanges } from "@hearth/proto/hearth/v1";
import { systemClock } from "@hearth/runtime";

import { print } from "../cluster/print.ts";
import { isRight, judge, planCases, type Case, type Outcome } from "./cases.ts";
import type { Run } from "./plan.ts";
import { measuredChange, readRecording, recordingPath } from "./recording.ts";
import { looped, replay, stretched, type Target, type TimedClip } from "./replay.ts";
import type { Service } from "./service.ts";
import { clipsOf } from "./upload-clips.ts";

/** Replays each case that the recorded `runs` allow as a service of its own, and prints a line. */
export async function evaluate(
  service: Service,
  runs: readonly Run[],
  { setDir, target }: { readonly setDir: string; readonly target: Target },
  signal: AbortSignal,
): Promise<Outcome[]> {
  const outcomes: Outcome[] = [];
  for (const pair of planCases(runs)) {
    const leak = pair.kind === "leak" || pair.kind === "steady-heap" ? service.leak : undefined;
    const side = async (run: Run): Promise<TimedClip[]> => {
      const clips = await clipsOf(readRecording(recordingPath(setDir, service, run)).uploads);
      return leak
        ? stretched(clips.filter(({ isHeap }) => isHeap))
        : looped(clips.filter(({ isHeap }) => !isHeap));
    };
    const history = {
      serviceName: `${service.name}-${nameOf(pair)}`,
      profileType: leak?.profileType ?? service.cpuProfileType,
      before: await side(pair.before),
      after: await side(pair.after),
    };
    const changes = await replay(target, history, systemClock.nowMs(), signal);
    const outcome = judge(pair, changes);
    outcomes.push(outcome);
    const measured = measuredChange(readRecording(recordingPath(setDir, service, pair.after)));
    const truth =
      measured === undefined ? "" : `; measured ${percent(measured)} in ${pair.after.change?.functionName}`;
    print(
      `${isRight(outcome) ? "ok   " : "WRONG"} ${history.serviceName}: ${describe(findingOf(changes))}${truth}`,
    );
  }
  return outcomes;
}

function nameOf({ kind, before, after }: Case): string {
  if (kind !== "unchanged" && kind !== "steady-heap") return after.name;
  return [kind, ...[before, after].map(({ name }) => name.split("-").at(-1))].join("-");
}

/** A release that is not blamed has no event, but still has a verdict. */
function findingOf({ events, releases }: ServiceChanges): Finding | undefined {
  return events.find(({ release }) => release !== undefined)?.finding ?? releases.at(-1)?.finding;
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
