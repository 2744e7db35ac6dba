import { kindOfLevel } from "@hearth/block";
import { expect, it } from "@jest/globals";
import { SegmentReads, QueryScheduler } from "./metadata-query-service.ts";

it.each([
  { name: "few segments are not reported", level: 0, count: 19, want: [] },
  { name: "merged blocks are not reported", level: 1, count: 500, want: [] },
  { name: "many segments are reported every ten seconds", level: 0, count: 20, want: [0, 10, 20] },
])("$name", ({ level, count, want }) => {
  let second = 0;
  const reportedAt: number[] = [];
  const reads = new SegmentReads({ monotonicMs: () => second * 1000 }, () => reportedAt.push(second));
  for (; second < 25; second++)
    reads.note(Array.from({ length: count }, () => ({ kind: kindOfLevel(level) })));
  expect(reportedAt).toEqual(want);
});

it("starts one call per iteration of the event loop, alternating between tenants", async () => {
  const turns = new QueryScheduler();
  const started: string[] = [];
  const calls = ["a", "a", "a", "b", "a", "b"].map((tenant) =>
    turns.wait(tenant).then(() => void started.push(tenant)),
  );
  for (let turn = 1; turn <= calls.length; turn++) {
    await new Promise((resolve) => setImmediate(resolve));
    expect(started).toHaveLength(turn);
  }
  expect(started.join("")).toBe("ababaa");
});
