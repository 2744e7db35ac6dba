import { encodeProfileColumns } from "@hearth/profile";
import { HOUR_MS } from "@hearth/runtime/time-units";
import { buildProfileColumns } from "@hearth/testing";
import { expect, it } from "@jest/globals";
import { blockId, merge, type StoredBlock } from "../test/support/merge-fixture.ts";
import { buildSegment } from "./build-segment.ts";
import { unpackBlockMeta } from "./codec/packed-meta.ts";

/** Each batch is a list of hours, with one profile at each. */
function segmentOf(hours: readonly (readonly number[])[], number = 1): StoredBlock {
  const rowAt = (hour: number) => ({
    labels: { pod: "a" },
    timeMs: hour * HOUR_MS,
    id: 1,
    samples: [["main", 1n] as const],
  });
  const batches = hours.map((own) => encodeProfileColumns(buildProfileColumns(own.map(rowAt))));
  const datasets = [{ tenant: "acme", service: "cron", batches }];
  const { bytes, packedMeta } = buildSegment({ id: blockId(number), shard: 1, createdBy: "", datasets });
  return { bytes, meta: unpackBlockMeta(packedMeta) };
}

function hoursOf({ meta }: StoredBlock): string {
  return meta.datasets
    .map(({ minTimeMs, maxTimeMs }) => `${minTimeMs / HOUR_MS}-${maxTimeMs / HOUR_MS}`)
    .join(" ");
}

it.each([
  { name: "keeps neighboring hours together", batches: [[1], [2.5]], want: "1-2.5" },
  { name: "gives a late push its own dataset", batches: [[200], [1], [201]], want: "1-1 200-201" },
  { name: "divides a batch", batches: [[1, 3]], want: "1-1 3-3" },
  {
    name: "is split only at the longest gaps",
    batches: [[1, 3, 10, 20, 30, 40, 50, 60, 70]],
    want: "1-3 10-10 20-20 30-30 40-40 50-50 60-60 70-70",
  },
])("a segment $name", ({ batches, want }) => {
  expect(hoursOf(segmentOf(batches))).toBe(want);
});

it("merges keep late profiles apart and drop their duplicates, and daily compaction joins those of a day", async () => {
  const first = await merge([segmentOf([[1, 200]], 1), segmentOf([[1, 2]], 2), segmentOf([[205]], 3)]);
  const second = await merge(first.blocks);
  const daily = await merge(second.blocks, undefined, 4);
  expect([first, second, daily].map(({ blocks, rowsOut }) => [hoursOf(blocks[0]!), rowsOut])).toEqual([
    ["1-2 200-200 205-205", 4],
    ["1-2 200-200 205-205", 4],
    ["1-2 200-205", 4],
  ]);
});
