import { describe, expect, it } from "@jest/globals";
import fc from "fast-check";
import { ProfileNumbers } from "./profile-numbers.ts";

/** A simple reference model of `ProfileNumbers` that tracks the state of each sequence number. */
class Model {
  readonly inFlight: number[] = [];
  readonly failed = new Set<number>();
  /**
   * The sequence numbers released by successful requests, each mapped to the step at which its
   * request was answered.
   */
  readonly answered = new Map<number, number>();

  /** Returns the sequence numbers that would be valid for a request that started at `startStep`. */
  allowed(startStep: number): number[] {
    if (this.failed.size > 0) return [...this.failed];
    const before = [...this.answered].filter(([, step]) => step < startStep).map(([number]) => number);
    return before.length > 0 ? before : [this.inFlight.length + this.answered.size];
  }

  take(number: number): void {
    this.failed.delete(number);
    this.answered.delete(number);
    this.inFlight.push(number);
  }

  release(number: number, answeredStep: number | undefined): void {
    if (answeredStep === undefined) this.failed.add(number);
    else this.answered.set(number, answeredStep);
  }
}

const anyEvent = fc.record({
  type: fc.constantFrom("take", "take", "answer", "fail"),
  /** Number of steps since the request started. */
  stepsAgo: fc.nat({ max: 5 }),
  /** Selects the in-flight request that an `answer` or `fail` event applies to. */
  index: fc.nat({ max: 5 }),
});

describe("ProfileNumbers", () => {
  it("reuses numbers of failed requests first, then of requests answered before, and then adds new ones", () => {
    fc.assert(
      fc.property(fc.array(anyEvent, { maxLength: 200 }), (events) => {
        const numbers = new ProfileNumbers();
        const model = new Model();
        const wrong: unknown[] = [];
        for (const [step, { type, stepsAgo, index }] of events.entries()) {
          if (type === "take") {
            const startStep = step - stepsAgo;
            const allowed = model.allowed(startStep);
            const number = numbers.take(startStep);
            if (!allowed.includes(number)) wrong.push({ step, number, allowed });
            model.take(number);
            continue;
          }
          for (const number of model.inFlight.splice(index, 1)) {
            const answeredStep = type === "answer" ? step : undefined;
            model.release(number, answeredStep);
            numbers.release(number, answeredStep);
          }
        }
        expect(wrong).toEqual([]);
      }),
    );
  });
});
