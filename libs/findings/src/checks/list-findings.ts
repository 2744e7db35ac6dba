import { MINUTE_MS } from "@hearth/runtime/time-units";
import { withAcceptance } from "../acceptances.ts";
import type { ServiceFinding } from "../changes/change-report.ts";
import type { Acceptance } from "../regressions/finding.ts";
import { findingOf, type Regression, type ServiceAndType } from "./check.ts";
import { mergeByCause } from "./same-cause.ts";

/** `lastSeenMs` is up to 15 minutes early, and the monitor renews it about once an hour. */
const GONE_MS = 100 * MINUTE_MS;

/** Describes stored regressions, newest first. The regressions of a service end when it is gone. */
export function listFindings(
  regressions: readonly (ServiceAndType & {
    readonly record: Regression;
    readonly acceptances?: readonly Acceptance[];
  })[],
  nowMs: number,
): ServiceFinding[] {
  const all = regressions.map(
    ({
      serviceName,
      profileTypeId,
      record: { timeMs, check, endMs, lastSeenMs, pauseMs = 0 },
      acceptances = [],
    }) =>
      withAcceptance(
        {
          serviceName,
          profileTypeId,
          timeMs,
          ...(check.release && { release: check.release }),
          finding: findingOf(check),
          endMs: endMs || (nowMs - lastSeenMs > GONE_MS + pauseMs ? Math.max(lastSeenMs, check.b.end) : 0),
        },
        acceptances,
      ),
  );
  const merged = mergeByCause(all.map((each) => ({ ...each, isOver: each.endMs > 0 })));
  return all
    .filter(({ finding }) => merged.has(finding))
    .map((each) => ({ ...each, finding: merged.get(each.finding)! }))
    .sort((a, b) => b.timeMs - a.timeMs);
}
