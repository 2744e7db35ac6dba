import { describe, expect, it } from "@jest/globals";
import {
  isRebuilt,
  NOTHING_YET,
  progressLine,
  summaryText,
  type RebuildCounts,
} from "../../../src/recovery/rebuild/progress.ts";

const refused = new Map([
  ["misplaced", 1],
  ["damaged", 2],
] as const);

describe("progressLine", () => {
  it.each<{ name: string; counts: Partial<RebuildCounts>; elapsedMs: number; want: string }>([
    {
      name: "no estimate before the first registration",
      counts: { isListed: true },
      elapsedMs: 0,
      want: "listed 0, read 0, registered 0, refused 0, 0 blocks/s",
    },
    {
      name: "no estimate during the listing",
      counts: { listed: 3000, read: 1100, registered: 1000 },
      elapsedMs: 2_000,
      want: "listed 3000+, read 1100, registered 1000, refused 0, 500 blocks/s",
    },
    {
      name: "refused and missing objects count as done",
      counts: { listed: 3000, isListed: true, read: 1096, registered: 996, gone: 1, refused },
      elapsedMs: 2_000,
      want: "listed 3000, read 1096, registered 996, refused 3, 498 blocks/s, 4 s left",
    },
    {
      name: "superseded and orphaned blocks take no time",
      counts: {
        listed: 3000,
        isListed: true,
        read: 1100,
        registered: 1000,
        superseded: 900,
        orphaned: 100,
        doubtful: 1,
      },
      elapsedMs: 2_000,
      want: "listed 3000, read 1100, registered 1000, superseded 900, orphaned 100, doubtful 1, refused 0, 500 blocks/s, 2 s left",
    },
  ])("$name", ({ counts, elapsedMs, want }) => {
    expect(progressLine({ ...NOTHING_YET, ...counts }, elapsedMs)).toBe(want);
  });
});

describe("the summary", () => {
  const counts: RebuildCounts = { ...NOTHING_YET, listed: 12, isListed: true, registered: 9, gone: 0 };
  it.each([
    {
      name: "everything is registered",
      summary: { counts: { ...counts, registered: 12 }, elapsedMs: 3_000, outcome: "complete" as const },
      isComplete: true,
      text: "The index is rebuilt: 12 of 12 objects registered in 3.0 s, 4 blocks/s.\n",
    },
    {
      name: "missing objects are not a failure",
      summary: { counts: { ...counts, gone: 3 }, elapsedMs: 3_000, outcome: "complete" as const },
      isComplete: true,
      text:
        "The index is rebuilt: 9 of 12 objects registered in 3.0 s, 3 blocks/s.\n" +
        "Removed from the bucket meanwhile: 3.\n",
    },
    {
      name: "superseded, orphaned and doubtful blocks are not a failure",
      summary: {
        counts: { ...counts, superseded: 2, orphaned: 1, doubtful: 4 },
        elapsedMs: 3_000,
        outcome: "complete" as const,
      },
      isComplete: true,
      text:
        "The index is rebuilt: 9 of 12 objects registered in 3.0 s, 3 blocks/s.\n" +
        "Superseded: 2. They were compacted into others that are registered.\n" +
        "Orphaned: 1. Their job never finished; other blocks hold the same data.\n" +
        "Doubtful: 4. Queries may count some of their data twice. Each is named above.\n",
    },
    {
      name: "objects that could not be registered are a failure",
      summary: { counts: { ...counts, refused }, elapsedMs: 3_000, outcome: "complete" as const },
      isComplete: false,
      text:
        "The index is only partly rebuilt: 9 of 12 objects registered in 3.0 s, 3 blocks/s.\n" +
        "Not registered: 2 damaged, 1 misplaced. Each is named above.\n",
    },
    {
      name: "stopping early is a failure",
      summary: { counts, elapsedMs: 3_000, outcome: "stopped" as const },
      isComplete: false,
      text: "Stopped before the end: 9 objects registered in 3.0 s. Run it again: registered blocks are kept.\n",
    },
  ])("$name", ({ summary, isComplete, text }) => {
    expect(isRebuilt(summary)).toBe(isComplete);
    expect(summaryText(summary)).toBe(text);
  });
});
