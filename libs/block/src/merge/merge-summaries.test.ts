import { fromBinary, toBinary } from "@bufbuild/protobuf";
import { describe, expect, it } from "@jest/globals";
import { BlockMetaSchema, SectionKind as WireKind } from "@hearth/proto/hearth/block/v1";
import { buildProfileColumns, type RowSketch } from "@hearth/testing";
import {
  blockOf,
  merge,
  type PlacedRow,
  rowsOf,
  rowText,
  segmentOf,
  type StoredBlock,
} from "../../test/support/merge-fixture.ts";
import { readDataset } from "../../test/support/read-dataset.ts";
import { blockMetaFromWire, decodeBlockMeta, encodeBlockMeta } from "../index.ts";
import { readBlockMeta } from "../../test/support/read-block-meta.ts";

const row = (id: number, samples: RowSketch["samples"] = [["main;work", 1n]]): PlacedRow => ({
  tenant: "acme",
  service: "shop",
  row: {
    labels: { service_name: "shop", __profile_type__: "cpu" },
    timeMs: 1_700_000_000_000 + id,
    id,
    samples,
  },
});

/**
 * Writes each row to its own segment, then merges the segments repeatedly until they reach the
 * given level.
 */
async function mergedUp(placed: readonly PlacedRow[], levels: number): Promise<readonly StoredBlock[]> {
  let blocks: readonly StoredBlock[] = placed.map((each, number) => segmentOf([each], number));
  for (let level = 0; level < levels; level++) ({ blocks } = await merge(blocks));
  return blocks;
}

const kindsOf = ([block]: readonly StoredBlock[]): string[] =>
  block!.meta.datasets[0]!.sections.map(({ kind }) => kind);

describe("a merged block", () => {
  it.each([
    { level: 1, has: false },
    { level: 2, has: true },
    { level: 3, has: true },
  ])("of level $level has summaries: $has", async ({ level, has }) => {
    expect(kindsOf(await mergedUp([row(1), row(2)], level)).includes("summary")).toBe(has);
  });

  it("has no summaries unless a type has at least two samples per stack trace", async () => {
    expect(kindsOf(await mergedUp([row(1), row(2, [["idle", 1n]])], 2))).not.toContain("summary");
  });

  it.each([1, 2, 3])("of level %i may contain values whose sum exceeds 64 bits", async (level) => {
    const placed = [1, 2, 3, 4, 5].map((id) => row(id, [["main;work", 2n ** 62n]]));
    expect(await rowsOf(await mergedUp(placed, level))).toEqual(placed.map(rowText).sort());
  });

  it("can be merged from old blocks with totals beyond 64 bits", async () => {
    const { row: sketch } = row(
      1,
      ["a", "b", "c", "d", "e"].map((stack) => [stack, 2n ** 62n]),
    );
    const columns = buildProfileColumns([sketch]);
    const total = { low: Float64Array.of(0), high: Float64Array.of(5 * 2 ** 10) };
    const old = { ...columns, rows: { ...columns.rows, total } };
    let blocks: readonly StoredBlock[] = [blockOf("acme", "shop", old, 1), segmentOf([row(2)], 2)];
    for (let level = 0; level < 3; level++) ({ blocks } = await merge(blocks));
    expect(blocks[0]!.meta.datasets[0]!.profileCount).toBe(2);
  });

  it("has the same rows with and without summaries", async () => {
    const placed = [row(1), row(2), row(3)];
    expect(await rowsOf(await mergedUp(placed, 3))).toEqual(await rowsOf(await mergedUp(placed, 1)));
  });
});

describe("optional sections", () => {
  it("are listed last in the object's metadata", async () => {
    const [block] = await mergedUp([row(1), row(2)], 2);
    expect(readBlockMeta(block!.bytes)).toEqual(block!.meta);
    expect(kindsOf([block!]).slice(-2)).toEqual(["summary", "sums"]);
  });

  it("are listed separately from those that every reader must know", async () => {
    const [block] = await mergedUp([row(1), row(2)], 2);
    const wire = fromBinary(BlockMetaSchema, encodeBlockMeta(block!.meta));
    expect(wire.datasets[0]!.sections.map(({ kind }) => kind)).toEqual([5, 1, 2, 3, 6]);
    // Simulate a reader that predates the `optionalSections` field and therefore ignores it.
    const older = blockMetaFromWire({
      ...wire,
      datasets: wire.datasets.map((dataset) => ({ ...dataset, optionalSections: [] })),
    });
    const rows = (await readDataset(block!.bytes, older.datasets[0]!)).rows.count;
    expect(rows).toBe(2);
  });

  it("are ignored if they are unknown", async () => {
    const [block] = await mergedUp([row(1), row(2)], 2);
    const wire = fromBinary(BlockMetaSchema, encodeBlockMeta(block!.meta));
    const summary = wire.datasets[0]!.optionalSections[0]!;
    const unknown = [
      { ...summary, kind: 99 as WireKind },
      { ...summary, codec: 99 as typeof summary.codec },
      { ...summary, kind: WireKind.SERIES },
    ];
    wire.datasets[0]!.optionalSections.push(...unknown);
    expect(decodeBlockMeta(toBinary(BlockMetaSchema, wire))).toEqual(block!.meta);
  });
});
