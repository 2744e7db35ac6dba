import { describe, expect, it } from "@jest/globals";

import {
  MAX_SKIPPED_ITERATIONS,
  yieldToEventLoop,
  noteAccepted,
  type Stepwise,
  TimeSlicer,
} from "./time-slicer.ts";

/**
 * Runs a computation made up of 20 parts, each of which takes `partMs`.
 *
 * @returns the number of each part that was followed by a yield to the event loop.
 */
async function partsWithYield(partMs: number): Promise<number[]> {
  let nowMs = 0;
  let yieldCount = 0;
  const slicer = new TimeSlicer({ monotonicMs: () => nowMs });
  const found: number[] = [];
  for (let part = 1; part <= 20; part++) {
    nowMs += partMs;
    const before = yieldCount;
    const other = setImmediate(() => yieldCount++);
    await slicer.yieldIfDue();
    clearImmediate(other);
    if (yieldCount > before) found.push(part);
  }
  return found;
}

describe("TimeSlicer.finish", () => {
  /** Runs seven steps of 4 ms each, and records them together with the pauses. */
  function run(onPause: () => void, signal: AbortSignal) {
    const events: string[] = [];
    let nowMs = 0;
    function* steps(): Stepwise<string> {
      for (; nowMs < 28; yield) {
        nowMs += 4;
        events.push("step");
      }
      return "result";
    }
    const waitToResume = async (): Promise<void> => {
      events.push("pause");
      onPause();
    };
    const slicer = new TimeSlicer({ monotonicMs: () => nowMs }, { sliceMs: 10, waitToResume });
    return { events, result: slicer.finish(steps(), signal) };
  }

  it("pauses whenever a time slice is over, and returns the result", async () => {
    const { events, result } = run(() => {}, new AbortController().signal);
    expect(await result).toBe("result");
    expect(events.join(" ")).toBe("step step step pause step step step pause step");
  });

  it("stops if the signal was aborted during a pause", async () => {
    const stop = new AbortController();
    const { events, result } = run(() => stop.abort(new Error("stopped")), stop.signal);
    await expect(result).rejects.toThrow("stopped");
    expect(events.join(" ")).toBe("step step step pause");
  });
});

describe("TimeSlicer", () => {
  it.each([
    { partMs: 4, parts: [3, 6, 9, 12, 15, 18] },
    { partMs: 1, parts: [10, 20] },
    { partMs: 0, parts: [] },
  ])("yields after 10 ms: parts of $partMs ms", async ({ partMs, parts }) => {
    expect(await partsWithYield(partMs)).toEqual(parts);
  });
});

describe("yieldToEventLoop", () => {
  it.each([
    { name: "none", acceptedRounds: 0, want: 1 },
    { name: "a few", acceptedRounds: 3, want: 4 },
    { name: "endless", acceptedRounds: Infinity, want: MAX_SKIPPED_ITERATIONS + 1 },
  ])("gives way to new connections, but not forever: $name", async ({ acceptedRounds, want }) => {
    const state = { isOver: false, rounds: 0 };
    void yieldToEventLoop().then(() => (state.isOver = true));
    while (!state.isOver) {
      if (state.rounds++ < acceptedRounds) noteAccepted();
      await new Promise((resolve) => setImmediate(resolve));
    }
    expect(state.rounds).toBe(want);
  });
});
