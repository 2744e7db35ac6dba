import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "@jest/globals";
import { sketchRows } from "@hearth/testing";
import { readSubsamples, readSums } from "../test/support/downsampled.ts";
import { readBlockMeta } from "../test/support/read-block-meta.ts";
import {
  evenRows,
  fiveMinuteRows,
  dailyRows,
  goldenRows,
  oneHourRows,
  placedRows,
  repeatedRows,
  sharedRows,
} from "../test/support/golden-rows.ts";
import { blockId, type StoredBlock } from "../test/support/merge-fixture.ts";
import { readDataset } from "../test/support/read-dataset.ts";

const folder = join(import.meta.dirname, "..", "test", "golden");

const golden = [
  { file: "copied-v6.bin", level: 1, tenants: ["acme"], rows: { acme: evenRows }, origin: undefined },
  {
    file: "large-sums-v6.bin",
    level: 2,
    tenants: ["acme"],
    rows: repeatedRows,
    origin: { sources: [blockId(1), blockId(2)], outputCount: 1 },
  },
  // In the next two blocks, rows reuse the stack traces and values of earlier rows.
  { file: "segment-v6.bin", level: 0, tenants: ["acme"], rows: sharedRows, origin: undefined },
  {
    file: "merged-v6.bin",
    level: 1,
    tenants: ["acme"],
    rows: sharedRows,
    origin: { sources: [blockId(1), blockId(2)], outputCount: 1 },
  },
  { file: "log-v6.bin", level: 0, tenants: ["acme", "other-tenant"], rows: goldenRows, origin: undefined },
  {
    file: "merged-log-v6.bin",
    level: 1,
    tenants: ["acme"],
    rows: goldenRows,
    origin: { sources: [blockId(1)], outputCount: 2 },
  },
  // The remaining files contain a daily block and two downsampled ones, built from the rows in
  // `pastDaySources`.
  {
    file: "daily-v6.bin",
    level: 4,
    tenants: ["acme"],
    rows: dailyRows,
    origin: { sources: [blockId(1)], outputCount: 1 },
  },
  {
    file: "summed-5m-v6.bin",
    level: 5,
    tenants: ["acme"],
    rows: fiveMinuteRows,
    origin: { sources: [blockId(1)], outputCount: 1 },
  },
  {
    file: "summed-1h-v6.bin",
    level: 6,
    tenants: ["acme"],
    rows: oneHourRows,
    origin: { sources: [blockId(1)], outputCount: 1 },
  },
];

/**
 * The golden files contain blocks of each supported version of the format. Never regenerate these
 * files, because they prove that stored data can still be read.
 */
describe("a stored block", () => {
  it.each(golden)("can still be read: $file", async ({ file, level, tenants, rows: expected, origin }) => {
    const { meta, bytes: object } = stored(file);
    const formatVersion = Number(/-v(\d+)\./.exec(file)![1]);
    const about = { formatVersion: meta.formatVersion, level: meta.kind.storedLevel, origin: meta.origin };
    expect(about).toEqual({ formatVersion, level, origin });
    const read = await Promise.all(meta.datasets.map((dataset) => readDataset(object, dataset)));
    const rows = Object.fromEntries(
      read.map((columns, i) => [meta.datasets[i]!.tenant, sketchRows(columns)]),
    );
    expect(rows).toEqual(Object.fromEntries(tenants.map((tenant) => [tenant, expected[tenant]])));
  });

  it.each([
    { file: "copied-v6.bin", kind: "minutes", dropped: ["pod"], rowCount: 4, profiles: 8, hashes: 32 },
    { file: "rollup-v6.bin", kind: "minutes", dropped: ["pod"], rowCount: 4, profiles: 8, hashes: 0 },
    { file: "rollup-v6.bin", kind: "hours", dropped: [], rowCount: 2, profiles: 16, hashes: 0 },
  ] as const)("has the sums of its $kind: $file", async ({ file, kind, profiles, ...want }) => {
    const { rows, droppedLabels, hashes } = await readSums(stored(file), kind);
    expect({ dropped: droppedLabels, rowCount: rows.count, hashes: hashes.length }).toEqual(want);
    expect(new Set(rows.total.low)).toEqual(new Set([profiles * 64_007]));
    expect(new Set(rows.summed!.rowProfiles)).toEqual(new Set([profiles]));
    expect(new Set(rows.durationNanos)).toEqual(new Set([profiles * 15e9]));
    expect([rows.firstTimeMs![0], rows.timeMs.at(-1)]).toEqual([
      evenRows[0]!.timeMs,
      evenRows.at(-1)!.timeMs,
    ]);
  });

  it.each(["copied-v6.bin", "rollup-v6.bin"])(
    "has subsamples that estimate its samples: %s",
    async (file) => {
      const subsamples = await readSubsamples(stored(file));
      expect(subsamples).not.toEqual([]);
      for (const { samplingInterval, sumOf } of subsamples) {
        expect([sumOf(""), sumOf("main")]).toEqual([32 * 64_007, 32 * 64_000]);
        expect(Math.abs(sumOf("main;a") - 32 * 16_000)).toBeLessThan(4 * samplingInterval);
      }
    },
  );

  it.each([
    { kind: "instances", dropped: [], rowCount: 8, profiles: 4 },
    { kind: "endpoints", dropped: ["pod"], rowCount: 4, profiles: 8 },
  ] as const)("has the idle parts of its rows and of its $kind", async ({ kind, profiles, ...want }) => {
    const block = stored("places-v6.bin");
    const { rows, droppedLabels } = await readSums(block, kind);
    expect({ dropped: droppedLabels, rowCount: rows.count }).toEqual(want);
    expect(new Set(rows.idle)).toEqual(new Set([profiles * 7]));
    const single = await readDataset(block.bytes, block.meta.datasets[0]!);
    expect([...single.rows.idle!]).toEqual(placedRows.map(({ idle }) => idle));
  });

  it("is in the list of this test", () => {
    expect([...golden.map(({ file }) => file), "places-v6.bin", "rollup-v6.bin"].sort()).toEqual(
      readdirSync(folder).sort(),
    );
  });
});

function stored(file: string): StoredBlock {
  const bytes = new Uint8Array(readFileSync(join(folder, file)));
  return { meta: readBlockMeta(bytes), bytes };
}
