import { describe, expect, it } from "@jest/globals";
import { MemoryObjectStore } from "@hearth/object-store/testing";
import { systemClock, systemRandom } from "@hearth/runtime";
import { respondToLivenessProbe, LivenessProbe } from "./liveness-probe.ts";

const { signal } = new AbortController();

describe("a liveness probe with a wait of 10 seconds", () => {
  // A number is a time in seconds at which we poll.
  it.each([
    { name: "finds nobody only after the wait", steps: [0, 9, 10], want: ["waiting", "waiting", "silent"] },
    { name: "finds an owner that responds", steps: [0, "respond", 11], want: ["waiting", "running"] },
    {
      name: "ignores a response from long ago",
      steps: [0, "respond", 99, 109],
      want: ["waiting", "waiting", "silent"],
    },
    {
      name: "shares the probe of another",
      steps: ["other", 5, 14, "respond", 15],
      want: ["waiting", "waiting", "running"],
    },
  ])("$name", async ({ steps, want }) => {
    let nowMs = 0;
    const objectStore = new MemoryObjectStore({ clock: systemClock });
    const deps = { objectStore, clock: { monotonicMs: () => nowMs }, random: systemRandom };
    const probe = new LivenessProbe(deps, 10_000);
    const results: string[] = [];
    for (const step of steps) {
      if (step === "respond") await respondToLivenessProbe(objectStore, signal);
      if (step === "other") await new LivenessProbe(deps, 10_000).poll(signal);
      if (typeof step !== "number") continue;
      nowMs = step * 1_000;
      results.push(await probe.poll(signal));
    }
    expect(results).toEqual(want);
  });
});
