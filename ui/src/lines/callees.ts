import { isSamplingNoise } from "@hearth/analysis/estimate";
import type { ChangeEvent, FindingCause } from "@hearth/findings";
import { isRegression } from "@hearth/findings/verdicts";
import type { VersionLines } from "@hearth/proto/hearth/v1";
import type { Json } from "@hearth/reports/text/api";
import type { LineCost } from "@hearth/reports/text/source-listing";

export type Version = Json<VersionLines>;

export type EvaluatedEvent = Pick<ChangeEvent, "finding" | "release">;

/** The context for telling whether the calls in one version of a function are new or regressed. */
export interface CallContext {
  readonly version: Version;
  /** The version before it, if the selection has one with this function. */
  readonly previous: Version | undefined;
  readonly causes: readonly FindingCause[];
  /** If the costs are estimates, the most that one sample stands for. */
  readonly samplingInterval?: number | undefined;
}

export interface ListedCallee {
  readonly name: string;
  readonly total: number;
  /** Whether the server names this call as a cause of a regression. */
  readonly isCause: boolean;
  /** Whether the previous version of the function made no such call on any line. */
  readonly isNew: boolean;
}

/**
 * A call counts as new only from this share of the profile on. A smaller one may be missing from
 * the previous version just because it was never sampled.
 */
const MIN_NEW_SHARE = 0.01;

/**
 * Profilers attribute a few samples to a neighboring line. We leave out a call that is below both
 * of these shares, of the profile and of its line, because the line's numbers don't show it either.
 */
const MIN_SHARE_OF_PROFILE = 0.0005;
const MIN_SHARE_OF_LINE = 0.05;

/** Returns the causes of regressions that lie in one version of a function. */
export function causesIn(
  events: readonly EvaluatedEvent[],
  functionName: string,
  { version }: Version,
): FindingCause[] {
  return events
    .filter(({ finding, release }) => isRegression(finding) && (!release || release.version === version))
    .flatMap(({ finding }) => finding?.causes ?? [])
    .filter((cause) => cause.functionName === functionName);
}

/** Lists the calls of a line. One that caused a regression comes first, even if it is smaller. */
export function listCallees(
  cost: LineCost,
  { version, previous, causes, samplingInterval }: CallContext,
): ListedCallee[] {
  const { file = "", line = 0, total: lineTotal = 0, callees = [] } = cost;
  const { profileTotal = 0 } = version;
  const minTotal = Math.min(MIN_SHARE_OF_PROFILE * profileTotal, MIN_SHARE_OF_LINE * lineTotal);
  const couldBeMissed = (total: number): boolean =>
    isSamplingNoise(0, total * Math.min(1, (previous?.profileTotal ?? 0) / profileTotal), samplingInterval);
  return callees
    .map(({ name = "", total = 0 }) => ({
      name,
      total,
      isCause: causes.some((cause) => cause.callee === name && cause.line === line && cause.file === file),
      isNew:
        previous !== undefined &&
        total >= MIN_NEW_SHARE * profileTotal &&
        !calls(previous, name) &&
        !couldBeMissed(total),
    }))
    .filter(({ total }) => total >= minTotal)
    .sort((a, b) => Number(b.isCause) - Number(a.isCause));
}

function calls({ lines = [] }: Version, callee: string): boolean {
  return lines.some(({ callees = [] }) => callees.some(({ name }) => name === callee));
}
