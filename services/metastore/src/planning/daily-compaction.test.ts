import { DOWNSAMPLED_KINDS, kindOfLevel } from "@hearth/block";
import { describe, expect, it } from "@jest/globals";
import fc from "fast-check";
import { seededRandom } from "@hearth/runtime";
import { DAY_MS, HOUR_MS } from "@hearth/runtime/time-units";
import { BlockNotes } from "../compaction/block-notes.ts";
import { JobTable } from "../compaction/job-table.ts";
import { BlockIndex } from "../block-index/block-index.ts";
import { block, dataset, START_MS, ulidAt } from "../../test/support/blocks.ts";
import { duePastDayJobs, type PastDayPlan } from "./past-day-jobs.ts";

const random = seededRandom(5);
const RULE = {
  sinceMs: START_MS,
  beforeMs: START_MS + DAY_MS,
  maxDatasetBytes: 10,
  maxBlockBytes: 20,
  minBlocks: 2,
};
const LIMITS = { cutoffs: [], maxJobs: 10, maxBlocks: 4, maxBytes: 30 };

interface Sketch {
  readonly tenant?: string;
  readonly shard?: number;
  readonly level?: number;
  /** The end of the block's time range, in hours since the start of day 0. */
  readonly hour?: number;
  /** The size of each of the block's datasets. The dataset at index `n` belongs to service `n`. */
  readonly bytes?: readonly number[];
  readonly note?: "solo" | "quarantined";
}

/**
 * Builds an index from `blocks` and returns the planned daily jobs, which combine blocks from the
 * same day. Each block has a single-letter name, and block IDs increase in the order the blocks are
 * listed.
 */
function compacted(
  blocks: Readonly<Record<string, Sketch>>,
  rule: Partial<typeof RULE> = {},
  limits: Partial<PastDayPlan> = {},
): string[] {
  const index = new BlockIndex();
  const notes = new BlockNotes();
  const names = new Map<string, string>();
  for (const [name, sketch] of Object.entries(blocks)) {
    const { tenant = "acme", shard = 1, level = 3, hour = 1, bytes = [1], note } = sketch;
    const id = ulidAt(START_MS + names.size, random);
    names.set(id, name);
    const times = { minTimeMs: START_MS + hour * HOUR_MS, maxTimeMs: START_MS + hour * HOUR_MS };
    const datasets = bytes.map((sizeBytes, at) =>
      dataset({ tenant, ...times, service: `service-${at}`, sizeBytes, offset: 0, sections: [] }),
    );
    const sizeBytes = bytes.reduce((sum, each) => sum + each, 0);
    index.add(block(id, { tenant, shard, kind: kindOfLevel(level), sizeBytes, datasets }), 0);
    if (note === "solo") notes.set(id, { type: note });
    if (note === "quarantined") notes.set(id, { type: note, reason: "", sinceMs: 0 });
  }
  const plan = { ...LIMITS, ...limits, daily: { ...RULE, ...rule } };
  const { due } = duePastDayJobs({ index, jobs: new JobTable(), notes }, plan);
  return due.map(
    ({ blocks: sources, targetKind }) =>
      `${sources.map(({ id }) => names.get(id)).join("")}${targetKind.type === "daily" ? "" : `>${targetKind.storedLevel}`}`,
  );
}

describe("small blocks of a past day", () => {
  it.each<[string, Record<string, Sketch>, Partial<typeof RULE>, string[]]>([
    ["are compacted", { a: {}, b: { hour: 23 } }, {}, ["ab"]],
    ["are compacted per day", { a: {}, b: { hour: 25 }, c: {} }, { beforeMs: START_MS + 2 * DAY_MS }, ["ac"]],
    ["are compacted per shard", { a: {}, b: { shard: 2 }, c: {} }, {}, ["ac"]],
    [
      "are compacted per tenant, for all tenants",
      { a: {}, b: { tenant: "b" }, c: {}, d: { tenant: "b" } },
      {},
      ["ac", "bd"],
    ],
    [
      "are kept until the day has been over for long enough",
      { a: {}, b: {} },
      { beforeMs: START_MS + DAY_MS - 1 },
      [],
    ],
    ["are kept if their day ended too long ago", { a: {}, b: {} }, { sinceMs: START_MS + DAY_MS }, []],
    ["are kept if they are too few", { a: {}, b: {} }, { minBlocks: 3 }, []],
    ["are kept if they are large", { a: {}, b: { bytes: [6, 6, 9] }, c: {} }, {}, ["ac"]],
    ["are kept while they can still be merged", { a: { level: 2 }, b: { level: 2 } }, {}, []],
    [
      "are kept if they are daily or downsampled already",
      { a: { level: 4 }, b: { level: 4 }, c: { level: 5 }, d: { level: 5 } },
      {},
      [],
    ],
    ["are kept in quarantine", { a: {}, b: { note: "quarantined" }, c: {} }, {}, ["ac"]],
    ["are kept if they failed together with others", { a: {}, b: { note: "solo" }, c: {} }, {}, ["ac"]],
  ])("%s", (_, blocks, rule, want) => {
    expect(compacted(blocks, rule)).toEqual(want);
  });

  it.each<[string, Record<string, Sketch>, string[]]>([
    [
      "bytes per service",
      { a: { bytes: [5] }, b: { bytes: [5] }, c: { bytes: [5] }, d: { bytes: [5] } },
      ["ab", "cd"],
    ],
    [
      "bytes per service, each counted separately",
      { a: { bytes: [5, 1] }, b: { bytes: [1, 5] }, c: { bytes: [4, 4] } },
      ["abc"],
    ],
    [
      "bytes in total",
      { a: { bytes: [6, 6] }, b: { bytes: [0, 0, 6, 6] }, c: { bytes: [0, 0, 0, 0, 6, 6] } },
      ["ab"],
    ],
    ["blocks", { a: {}, b: {}, c: {}, d: {}, e: {}, f: {} }, ["abcd", "ef"]],
    ["blocks, and the remaining ones if they are enough", { a: {}, b: {}, c: {}, d: {}, e: {} }, ["abcd"]],
  ])("are compacted within the limit of %s", (_, blocks, want) => {
    expect(compacted(blocks)).toEqual(want);
  });

  it("are summed instead if that is due", () => {
    const cutoffs = [{ tenant: "acme", kind: DOWNSAMPLED_KINDS[0]!, beforeMs: START_MS + DAY_MS }];
    expect(compacted({ a: {}, b: {}, c: { level: 4 } }, {}, { cutoffs })).toEqual(["ab>5", "c>5"]);
  });

  it("are in at most one job each, within all limits", () => {
    const bytes = fc.array(fc.nat(12), { minLength: 1, maxLength: 3 });
    fc.assert(
      fc.property(fc.array(bytes, { maxLength: 20 }), (sizes) => {
        const names = sizes.map((_, at) => String.fromCharCode(97 + at));
        const blocks = Object.fromEntries(names.map((name, at) => [name, { bytes: sizes[at]! }]));
        const jobs = compacted(blocks);
        expect(new Set(jobs.join("")).size).toBe(jobs.join("").length);
        for (const job of jobs) {
          const of = job.split("").map((name) => blocks[name]!.bytes);
          expect(job.length).toBeGreaterThanOrEqual(RULE.minBlocks);
          expect(job.length).toBeLessThanOrEqual(LIMITS.maxBlocks);
          expect(of.flat().reduce((sum, each) => sum + each, 0)).toBeLessThanOrEqual(LIMITS.maxBytes);
          for (const service of [0, 1, 2]) {
            const sum = of.reduce((total, each) => total + (each[service] ?? 0), 0);
            expect(sum).toBeLessThanOrEqual(RULE.maxDatasetBytes);
          }
        }
      }),
    );
  });
});
