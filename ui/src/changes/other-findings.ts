import type { ChangeEvent } from "@hearth/findings";
import { isRegression } from "@hearth/findings/verdicts";

/**
 * An ongoing regression that shows in other profile types than the one on screen, such as a memory
 * leak while the user looks at CPU time. An event is a change in a service's usage, and its finding
 * is the verdict on the code behind it.
 */
export interface OtherFinding {
  readonly serviceName: string;
  readonly typeId: string;
  readonly event: ChangeEvent;
}

/** Drops the regressions of the profile type `viewTypeId` that `findings` already report. */
export function withoutReportedEvents(
  events: readonly ChangeEvent[],
  viewTypeId: string,
  findings: readonly OtherFinding[],
): ChangeEvent[] {
  const reported = findings.filter(({ typeId, event }) =>
    [typeId, ...(event.finding?.otherProfileTypeIds ?? [])].includes(viewTypeId),
  );
  return events.filter(
    ({ finding, release }) =>
      !isRegression(finding) || !reported.some(({ event }) => event.release?.version === release?.version),
  );
}
