import { describe, expect, it } from "@jest/globals";

import { failed } from "../../test/support/jobs.ts";
import { failure, REMOVED } from "./job.ts";
import { noBackoff, stepBackoff } from "./worker-backoff.ts";

const outage = failure("transient", "no bucket");

describe("a worker that cannot reach the bucket", () => {
  it("pauses longer after each failure", () => {
    const first = stepBackoff(noBackoff, outage, 1000);
    expect(first.untilMs).toBe(6000);
    expect(stepBackoff(first, outage, 6000).untilMs).toBe(16_000);
    const later = Array.from({ length: 20 }).reduce<typeof first>(
      (rest) => stepBackoff(rest, outage, rest.untilMs),
      first,
    );
    expect(stepBackoff(later, outage, later.untilMs).untilMs).toBe(later.untilMs + 60_000);
  });

  it("counts jobs that fail at the same time as one failure", () => {
    const first = stepBackoff(noBackoff, outage, 1000);
    expect(stepBackoff(first, outage, 1001)).toEqual(first);
  });

  it.each([
    { outcome: REMOVED, want: noBackoff },
    { outcome: failed("poison"), want: { untilMs: 6000, failureCount: 1 } },
  ])("pauses until $want.untilMs after a job that ended as $outcome.case", ({ outcome, want }) => {
    expect(stepBackoff(stepBackoff(noBackoff, outage, 1000), outcome, 7000)).toEqual(want);
  });
});
