import { describe, expect, it } from "@jest/globals";
import fc from "fast-check";

import {
  admits,
  type Breaker,
  closedBreaker,
  type Outcome,
  stepAdmit,
  stepOutcome,
} from "./circuit-breaker.ts";

/**
 * Returns the breaker's state after a sequence of calls with the given outcomes, all made at
 * `nowMs`. Calls that the breaker rejects are skipped.
 */
function after(outcomes: readonly Outcome[], nowMs: number, from: Breaker = closedBreaker): Breaker {
  return outcomes.reduce(
    (breaker, outcome) =>
      admits(breaker, nowMs) ? stepOutcome(stepAdmit(breaker), outcome, nowMs) : breaker,
    from,
  );
}

const unavailable = (count: number): Outcome[] => Array.from({ length: count }, () => "unavailable");
const responded = (count: number): Outcome[] => Array.from({ length: count }, () => "responded");

describe("the circuit breaker", () => {
  it.each([
    { name: "opens after 3 failures in a row", outcomes: unavailable(3), want: "open" },
    { name: "stays closed after 2", outcomes: unavailable(2), want: "closed" },
    {
      name: "starts counting again after a response",
      outcomes: [...unavailable(2), ...responded(1), ...unavailable(2)],
      want: "closed",
    },
    {
      name: "ignores abandoned calls",
      outcomes: [...unavailable(2), "abandoned" as const, ...unavailable(1)],
      want: "open",
    },
  ])("$name", ({ outcomes, want }) => {
    expect(after(outcomes, 0).type).toBe(want);
  });

  it("rejects calls for a second, then allows 5 trial calls", () => {
    const open = after(unavailable(3), 0);
    expect(admits(open, 999)).toBe(false);
    let breaker = open;
    for (let call = 0; call < 5; call++) {
      expect(admits(breaker, 1000)).toBe(true);
      breaker = stepAdmit(breaker);
    }
    expect(admits(breaker, 1000)).toBe(false);
  });

  it("closes after 5 successful trial calls", () => {
    const open = after(unavailable(3), 0);
    expect(after(responded(4), 1000, open).type).toBe("half-open");
    expect(after(responded(5), 1000, open)).toEqual(closedBreaker);
  });

  it("opens again at the first failed trial call", () => {
    const open = after(unavailable(3), 0);
    expect(after([...responded(4), ...unavailable(1)], 1000, open)).toEqual({ type: "open", untilMs: 2000 });
  });

  it("allows another trial call after an abandoned one", () => {
    const open = after(unavailable(3), 0);
    expect(after(["abandoned", ...responded(5)], 1000, open)).toEqual(closedBreaker);
  });

  it("never rejects calls for longer than a second while nothing is in flight", () => {
    const outcome = fc.constantFrom<Outcome>("responded", "unavailable", "abandoned");
    fc.assert(
      fc.property(fc.array(fc.record({ outcome, waitMs: fc.nat(1500) })), (calls) => {
        let nowMs = 0;
        let breaker: Breaker = closedBreaker;
        for (const call of calls) {
          nowMs += call.waitMs;
          breaker = after([call.outcome], nowMs, breaker);
        }
        expect(admits(breaker, nowMs + 1000)).toBe(true);
      }),
    );
  });
});
