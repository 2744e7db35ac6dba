import { expect, it } from "@jest/globals";

import { clusterProblem } from "./health.ts";

it.each([
  { name: "is ahead", timeMs: "1300000", want: "The clock of b is 5 min ahead of a" },
  { name: "is behind", timeMs: "700000", want: "The clock of a is 5 min ahead of b" },
  { name: "was read at the last heartbeat", timeMs: "975000", want: undefined },
  { name: "is not reported", timeMs: "0", want: undefined },
])("the problem of a cluster in which a clock $name", ({ timeMs, want }) => {
  const state = "PROCESS_STATE_READY";
  expect(
    clusterProblem({
      processes: [
        { name: "a", state, timeMs: "1000000" },
        { name: "b", state, timeMs },
      ],
    }),
  ).toBe(want);
});

it("reports an index that is behind the bucket, although all processes are ready", () => {
  const processes = [{ name: "a", state: "PROCESS_STATE_READY", indexProblem: "rebuilding" }] as const;
  expect(clusterProblem({ processes: [...processes] })).toBe("The index is behind the bucket");
});
