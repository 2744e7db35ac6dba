import { describe, expect, it } from "@jest/globals";
import { LeaderClock } from "./command-proposer.ts";
import { START_MS } from "../../../test/support/blocks.ts";

describe("the log time, 100 ms after it was 5,000,", () => {
  it.each([
    { name: "has advanced with the monotonic clock", want: 5_100 },
    { name: "ignores a wall clock that jumps ahead", wallMs: 2 * START_MS, want: 5_100 },
    { name: "ignores a wall clock that goes back", wallMs: 1, want: 5_100 },
    { name: "is not held back by commands that are applied late", appliedMs: 5_010, want: 5_100 },
    { name: "is never behind the last command", appliedMs: 9_000, want: 9_000 },
    { name: "continues from the last command in a new term", term: 2, appliedMs: 5_010, want: 5_010 },
  ])("$name", ({ wallMs = START_MS + 100, term = 1, appliedMs = 5_000, want }) => {
    let time = { monotonicMs: 70.5, wallMs: START_MS };
    const clock = new LeaderClock({ monotonicMs: () => time.monotonicMs, nowMs: () => time.wallMs });
    expect(clock.now(1, 5_000)).toEqual({ logMs: 5_000, wallMs: START_MS });
    time = { monotonicMs: 170.5, wallMs };
    expect(clock.now(term, appliedMs)).toEqual({ logMs: want, wallMs });
  });
});
