import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "@jest/globals";
import { exactToBigInt, LARGEST } from "@hearth/columns";
import { type RowSketch, sketchRows, stackOf } from "@hearth/testing";
import { decodeSummary, decodeSummaryHead, fetchParts, fetchSections, summaryParts } from "../src/index.ts";
import { readBlockMeta } from "./support/read-block-meta.ts";
import {
  fiveMinuteRows,
  gatheredRows,
  goldenRows,
  oneHourRows,
  repeatedRows,
  sharedRows,
} from "./support/golden-rows.ts";
import { blockId } from "./support/merge-fixture.ts";
import { readDataset } from "./support/read-dataset.ts";

const folder = join(import.meta.dirname, "golden");

const golden = [
  {
    file: "large-sums-v4.bin",
    level: 2,
    tenants: ["acme"],
    rows: repeatedRows,
    origin: { sources: [blockId(1), blockId(2)], outputCount: 1 },
  },
  // In the next three blocks, rows reuse the stack traces and values of earlier rows.
  { file: "segment-v4.bin", level: 0, tenants: ["acme"], rows: sharedRows, origin: undefined },
  {
    file: "merged-v4.bin",
    level: 1,
    tenants: ["acme"],
    rows: sharedRows,
    origin: { sources: [blockId(1), blockId(2)], outputCount: 1 },
  },
  {
    file: "summarized-v4.bin",
    level: 2,
    tenants: ["acme"],
    rows: sharedRows,
    origin: { sources: [blockId(1), blockId(2)], outputCount: 1 },
  },
  { file: "log-v4.bin", level: 0, tenants: ["acme", "other-tenant"], rows: goldenRows, origin: undefined },
  {
    file: "merged-log-v4.bin",
    level: 1,
    tenants: ["acme"],
    rows: goldenRows,
    origin: { sources: [blockId(1)], outputCount: 2 },
  },
  // The remaining files contain one block per tier, built from the rows in `tierSources`.
  {
    file: "gathered-v4.bin",
    level: 4,
    tenants: ["acme"],
    rows: gatheredRows,
    origin: { sources: [blockId(1)], outputCount: 1 },
  },
  {
    file: "summed-5m-v4.bin",
    level: 5,
    tenants: ["acme"],
    rows: fiveMinuteRows,
    origin: { sources: [blockId(1)], outputCount: 1 },
  },
  {
    file: "summed-1h-v4.bin",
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
    const object = new Uint8Array(readFileSync(join(folder, file)));
    const meta = readBlockMeta(object);
    const formatVersion = Number(/-v(\d+)\./.exec(file)![1]);
    const about = { formatVersion: meta.formatVersion, level: meta.level, origin: meta.origin };
    expect(about).toEqual({ formatVersion, level, origin });
    const read = await Promise.all(meta.datasets.map((dataset) => readDataset(object, dataset)));
    const rows = Object.fromEntries(
      read.map((columns, i) => [meta.datasets[i]!.tenant, sketchRows(columns)]),
    );
    expect(rows).toEqual(Object.fromEntries(tenants.map((tenant) => [tenant, expected[tenant]])));
  });

  it("contains the sums of its rows: large-sums-v4.bin", async () => {
    const object = new Uint8Array(readFileSync(join(folder, "large-sums-v4.bin")));
    const [dataset] = readBlockMeta(object).datasets;
    const reader = {
      read: (offset: number, length: number) => Promise.resolve(object.subarray(offset, offset + length)),
    };
    const signal = new AbortController().signal;
    const sections = await fetchSections(dataset!, ["summary"], { reader, block: "b" }, signal);
    const { types, frames, ends } = decodeSummaryHead(sections.get("summary")!);
    const read = [];
    for (const type of types) {
      const parts = await fetchParts(summaryParts(dataset!, [frames, ...type.pages], "b"), reader, signal);
      const { symbols, self, rowCount } = decodeSummary(parts, type, "b");
      const nodes = Array.from(
        self.low,
        (_, node) => [stackOf(symbols, node), exactToBigInt(self, node)] as const,
      );
      read.push({ rowCount, sums: sumByStack(nodes.filter(([, value]) => value > 0n)) });
    }
    expect(read).toEqual(TYPES.map((type) => sumsOf(type)));
    // A mark is a 32-bit hash of a profile ID. In these test IDs only the last byte is non-zero,
    // and the hash turns that byte into the most significant byte of the mark.
    const marks = Uint32Array.from([1, 2, 11, 12, 21, 22], (id) => id * 2 ** 24);
    const times = repeatedRows["acme"]!.map(({ timeMs }) => timeMs);
    const range = { startMs: Math.min(...times), endMs: Math.max(...times) + 1 };
    expect(ends.head).toEqual({ ...range, marks });
    expect(ends.tail).toEqual({ startMs: range.endMs, endMs: range.endMs, marks: new Uint32Array(0) });
  });

  it("is in the list of this test", () => {
    expect(golden.map(({ file }) => file).sort()).toEqual(readdirSync(folder).sort());
  });
});

const TYPES = ["process_cpu:cpu:nanoseconds:cpu:nanoseconds", "process_cpu:samples:count:cpu:nanoseconds"];

function sumsOf(type: string): { rowCount: number; sums: Record<string, bigint> } {
  const rows: readonly RowSketch[] = repeatedRows["acme"]!.filter(
    ({ labels }) => labels["__profile_type__"] === type,
  );
  return { rowCount: rows.length, sums: sumByStack(rows.flatMap(({ samples }) => samples)) };
}

/**
 * Sums the sample values, grouped by the text of their stack traces. An inlined call counts as a
 * frame of its own. Sums saturate at the largest signed 64-bit integer.
 */
function sumByStack(samples: readonly (readonly [string, bigint, ...unknown[]])[]): Record<string, bigint> {
  const sums: Record<string, bigint> = {};
  for (const [text, value] of samples) {
    const stack = text.replaceAll("+", ";");
    const sum = (sums[stack] ?? 0n) + value;
    sums[stack] = sum < LARGEST ? sum : LARGEST;
  }
  return sums;
}
