import { describe, expect, it } from "@jest/globals";
import { attemptTimeoutMs } from "./send-to-shard.ts";

describe("attemptTimeoutMs", () => {
  it.each([
    {
      name: "half of the remaining time if there is another writer",
      remainingMs: 10_000,
      writersLeft: 6,
      want: 5_000,
    },
    { name: "the same for any number of other writers", remainingMs: 10_000, writersLeft: 2, want: 5_000 },
    { name: "all the remaining time for the last writer", remainingMs: 10_000, writersLeft: 1, want: 10_000 },
    { name: "at least one second", remainingMs: 2_000, writersLeft: 3, want: 1_000 },
    {
      name: "all the remaining time if half is less than a second",
      remainingMs: 1_999,
      writersLeft: 3,
      want: 1_999,
    },
    { name: "nothing if no time remains", remainingMs: -5, writersLeft: 1, want: 0 },
  ])("$name", ({ remainingMs, writersLeft, want }) => {
    expect(attemptTimeoutMs({ remainingMs, writersLeft })).toBe(want);
  });

  it("never exceeds the time limit, even if all writers hang", () => {
    let remainingMs = 10_000;
    for (let writersLeft = 6; writersLeft > 0; writersLeft--) {
      remainingMs -= attemptTimeoutMs({ remainingMs, writersLeft });
      expect(remainingMs).toBeGreaterThanOrEqual(0);
    }
    expect(remainingMs).toBe(0);
  });
});
