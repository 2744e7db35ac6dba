import type { ChangeEvent } from "@hearth/findings";
import { isRegression } from "@hearth/findings/verdicts";

/** A regression that still lasts, and that the view's own profile type does not tell in full. */
export interface OtherFinding {
  readonly serviceName: string;
  readonly typeId: string;
  readonly event: ChangeEvent;
}

/** Leaves out the regression of a type that one of the other findings already tells. */
export function untoldEvents(
  events: readonly ChangeEvent[],
  shownId: string,
  findings: readonly OtherFinding[],
): ChangeEvent[] {
  const told = findings.filter(({ typeId, event }) =>
    [typeId, ...(event.finding?.otherProfileTypeIds ?? [])].includes(shownId),
  );
  return events.filter(
    ({ finding, release }) =>
      !isRegression(finding) || !told.some(({ event }) => event.release?.version === release?.version),
  );
}
