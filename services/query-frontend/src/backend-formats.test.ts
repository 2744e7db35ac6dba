import { describe, expect, it } from "@jest/globals";
import { UnavailableError } from "@hearth/errors";
import { ProcessService } from "@hearth/proto/hearth/process/v1";
import { implement, inProcessTransport } from "@hearth/rpc";
import { BackendFormats } from "./backend-formats.ts";

describe("the block format that a frontend of a made-up next version reports", () => {
  const backends = {
    new: { getBlockFormat: () => ({ blockFormat: 4 }) },
    newer: { getBlockFormat: () => ({ blockFormat: 5 }) },
    old: { getBlockFormat: () => ({ blockFormat: 3 }) },
    down: { getBlockFormat: () => Promise.reject(new UnavailableError("down")) },
  };

  it.each([
    { rounds: [["new", "newer"]], want: 4 },
    { rounds: [["new", "old"]], want: 3 },
    { rounds: [[]], want: 3 },
    { rounds: [["new", "down"]], want: 3 },
    { rounds: [["new"], ["down"]], want: 4 },
    { rounds: [["new"], ["old"]], want: 3 },
  ] as const)("is $want if a frontend finds the backends $rounds", async ({ rounds, want }) => {
    let states: readonly (keyof typeof backends)[] = [];
    const formats = new BackendFormats(
      () =>
        states.map((state, i) => ({
          address: `backend-${i}`,
          transport: inProcessTransport([implement(ProcessService, backends[state])], []),
        })),
      { oldest: 3, newest: 4 },
    );
    let format = 0;
    for (states of rounds) format = await formats.ask(new AbortController().signal);
    expect(format).toBe(want);
  });
});
