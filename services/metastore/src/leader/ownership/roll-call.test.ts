import { describe, expect, it } from "@jest/globals";
import { MemoryObjectStore } from "@hearth/object-store/testing";
import { systemClock, systemRandom } from "@hearth/runtime";
import { answerRollCall, RollCall } from "../../../src/leader/ownership/roll-call.ts";

const { signal } = new AbortController();

describe("a roll call with a wait of 10 seconds", () => {
  // A number is a time in seconds at which we poll.
  it.each([
    { name: "finds nobody only after the wait", steps: [0, 9, 10], want: ["waiting", "waiting", "silent"] },
    { name: "finds an owner that answers", steps: [0, "answer", 11], want: ["waiting", "running"] },
    {
      name: "ignores an answer from long ago",
      steps: [0, "answer", 99, 109],
      want: ["waiting", "waiting", "silent"],
    },
    {
      name: "shares the call of another",
      steps: ["other", 5, 14, "answer", 15],
      want: ["waiting", "waiting", "running"],
    },
  ])("$name", async ({ steps, want }) => {
    let nowMs = 0;
    const objectStore = new MemoryObjectStore({ clock: systemClock });
    const deps = { objectStore, clock: { monotonicMs: () => nowMs }, random: systemRandom };
    const call = new RollCall(deps, 10_000);
    const results: string[] = [];
    for (const step of steps) {
      if (step === "answer") await answerRollCall(objectStore, signal);
      if (step === "other") await new RollCall(deps, 10_000).poll(signal);
      if (typeof step !== "number") continue;
      nowMs = step * 1_000;
      results.push(await call.poll(signal));
    }
    expect(results).toEqual(want);
  });
});
