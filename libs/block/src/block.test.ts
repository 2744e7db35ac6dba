import { Arena } from "@hearth/columns";
import { describe, expect, it } from "@jest/globals";
import { encodeProfileColumns, ProfileMerger, type ProfileColumns } from "@hearth/profile";
import { buildProfileColumns, sketchRows, type RowSketch } from "@hearth/testing";
import fc from "fast-check";
import { readDataset } from "../test/support/read-dataset.ts";
import {
  type BlockMeta,
  BlockWriter,
  buildSegment,
  decodeBlockMeta,
  encodeBlockMeta,
  MemoryPartSink,
  SEGMENT,
} from "./index.ts";
import { readBlockMeta } from "../test/support/read-block-meta.ts";
import { buildMergedSegment } from "../test/support/merged-segment.ts";

const ID = "01J2VJQPYDC160REPAD2VN88XN";
const IDENTITY = { tenant: "", shard: 7, kind: SEGMENT, createdBy: "writer-0" };
const SEGMENT_IDENTITY = { id: ID, shard: 7, createdBy: "writer-0" };

const anyRow: fc.Arbitrary<RowSketch> = fc.record({
  labels: fc
    .record({ pod: fc.constantFrom("a", "b"), __profile_type__: fc.constantFrom("cpu", "wall") })
    .map((labels) => ({ ...labels, service_name: "shop" })),
  timeMs: fc.integer({ min: 1_700_000_000_000, max: 1_700_000_000_009 }),
  timeRestNanos: fc.nat(999_999),
  id: fc.nat(255),
  samples: fc.uniqueArray(
    fc.tuple(
      fc.constantFrom("main", "main;work", "main;work+inlined", "main;0x7f01", "日本;語", ""),
      fc.bigInt({ min: 1n, max: 2n ** 62n }),
      fc.nat(3),
    ),
    { selector: ([stack]) => stack },
  ),
});

function merged(rows: readonly RowSketch[]): ProfileColumns {
  const merger = new ProfileMerger();
  merger.add(buildProfileColumns(rows));
  return merger.build();
}

const row = {
  labels: { service_name: "shop" },
  timeMs: 5,
  id: 1,
  samples: [["main", 1n]],
} satisfies RowSketch;

/** Builds a block in which each of the given datasets belongs to a different tenant. */
function blockOf(datasets: readonly ProfileColumns[]): { bytes: Uint8Array; meta: BlockMeta } {
  const sink = new MemoryPartSink();
  const writer = new BlockWriter(IDENTITY, sink);
  for (const [i, columns] of datasets.entries()) writer.addDataset(`tenant-${i}`, "shop", columns);
  const meta = writer.finish(ID);
  return { bytes: sink.build(), meta };
}

const withoutSpanZero = (rows: readonly RowSketch[]): RowSketch[] =>
  rows.map((row) => ({
    ...row,
    samples: row.samples.map(([stack, value, span]) => (span ? [stack, value, span] : [stack, value])),
  }));

describe("block", () => {
  it("restores every dataset", async () => {
    await fc.assert(
      fc.asyncProperty(
        fc.array(fc.array(anyRow, { minLength: 1, maxLength: 6 }), { minLength: 1, maxLength: 3 }),
        async (datasets) => {
          const written = datasets.map(merged);
          const { bytes, meta } = blockOf(written);
          expect(meta.sizeBytes).toBe(bytes.length);
          for (const [i, columns] of written.entries()) {
            const read = await readDataset(bytes, meta.datasets[i]!);
            expect(sketchRows(read)).toEqual(withoutSpanZero(sketchRows(columns)));
          }
        },
      ),
      { numRuns: 50 },
    );
  });

  it("contains its own metadata, which can be restored", () => {
    const { bytes, meta } = blockOf([merged([row])]);
    expect(readBlockMeta(bytes)).toEqual(meta);
    expect(decodeBlockMeta(encodeBlockMeta(meta))).toEqual(meta);
    expect(meta).toMatchObject({ ...IDENTITY, id: ID, minTimeMs: 5, maxTimeMs: 5 });
    expect(meta.datasets[0]).toMatchObject({
      tenant: "tenant-0",
      service: "shop",
      labelSets: [[{ name: "service_name", value: "shop" }]],
      seriesCount: 1,
      rowCount: 1,
      sampleCount: 1,
    });
  });

  it("records its origin, if it has one", () => {
    const { meta } = blockOf([merged([row])]);
    const origin = { sources: ["01J2VJQPYDC160REPAD2VN88XA", "01J2VJQPYDC160REPAD2VN88XB"], outputCount: 3 };
    expect(decodeBlockMeta(encodeBlockMeta({ ...meta, origin }))).toEqual({ ...meta, origin });
    expect(decodeBlockMeta(encodeBlockMeta(meta))).not.toHaveProperty("origin");
  });

  it("is either rejected or read correctly after any single bit flip", async () => {
    const rows = merged([
      {
        labels: { service_name: "shop", pod: "a" },
        timeMs: 5,
        id: 1,
        samples: [
          ["main;work", 7n],
          ["main", 2n],
        ],
      },
      { labels: { service_name: "shop", pod: "b" }, timeMs: 6, id: 2, samples: [["main;0x7f01", 9n]] },
      // This row has the same stack trace as the previous row, so the two rows share their stored
      // samples.
      { labels: { service_name: "shop", pod: "c" }, timeMs: 6, id: 2, samples: [["main;0x7f01", 500n]] },
    ]);
    const { bytes } = blockOf([rows]);
    const outcomes = new Set<string>();
    for (let at = 0; at < bytes.length; at++) {
      const corrupt = bytes.slice();
      corrupt[at]! ^= 1 << (at % 8);
      outcomes.add(await outcome(corrupt, JSON.stringify(sketchRows(rows), bigintAsText)));
    }
    expect(outcomes).toEqual(new Set(["rejected", "read correctly"]));
  });
});

async function outcome(object: Uint8Array, expected: string): Promise<string> {
  let meta: BlockMeta;
  try {
    meta = readBlockMeta(object);
    const read = await readDataset(object, meta.datasets[0]!);
    return JSON.stringify(sketchRows(read), bigintAsText) === expected
      ? "read correctly"
      : "read differently";
  } catch (error) {
    return (error as Error).name === "DataLossError" ? "rejected" : String(error);
  }
}

const bigintAsText = (_: string, value: unknown): unknown =>
  typeof value === "bigint" ? value.toString() : value;

describe("buildSegment", () => {
  const batch = encodeProfileColumns(buildProfileColumns([row]));

  it.each([
    {
      name: "a few batches",
      count: 15,
      want: { formatVersion: 6, kind: "rows", rowCount: 15 },
    },
    {
      name: "many batches",
      count: 16,
      want: { formatVersion: 6, kind: "samples", rowCount: 1 },
    },
  ])("stores copies of a batch unmerged, or merges them: $name", ({ count, want }) => {
    const batches = Array.from({ length: count }, () => batch);
    const { bytes } = buildSegment({
      ...SEGMENT_IDENTITY,
      datasets: [{ tenant: "acme", service: "shop", batches }],
    });
    const {
      formatVersion,
      datasets: [dataset],
    } = readBlockMeta(bytes);
    expect({ formatVersion, kind: dataset!.sections[0]!.kind, rowCount: dataset!.rowCount }).toEqual(want);
  });

  it.each([5, 6, 7])("writes a format that it knows if the metastore allows up to %i", (maxFormatVersion) => {
    const datasets = [{ tenant: "acme", service: "shop", batches: [batch] }];
    expect(
      readBlockMeta(buildSegment({ ...SEGMENT_IDENTITY, datasets, maxFormatVersion }).bytes).formatVersion,
    ).toBe(6);
  });

  it("stores the same rows and metadata in an unmerged as in a merged dataset", async () => {
    const read = async (batches: readonly Uint8Array[], build: typeof buildMergedSegment) => {
      const { bytes } = build({
        ...SEGMENT_IDENTITY,
        datasets: [{ tenant: "acme", service: "shop", batches }],
      });
      const [dataset] = readBlockMeta(bytes).datasets;
      const { minTimeMs, maxTimeMs, labelSets } = dataset!;
      const labels = labelSets.map((set) => JSON.stringify(set)).sort();
      return { minTimeMs, maxTimeMs, labels, rows: sketchRows(await readDataset(bytes, dataset!)) };
    };
    await fc.assert(
      fc.asyncProperty(
        fc.array(fc.array(anyRow, { minLength: 1, maxLength: 3 }), { minLength: 1, maxLength: 4 }),
        async (parts) => {
          const batches = parts.map((rows) => encodeProfileColumns(buildProfileColumns(rows)));
          expect(await read(batches, buildSegment)).toEqual(await read(batches, buildMergedSegment));
        },
      ),
      { numRuns: 50 },
    );
  });

  it("leaves out a dataset whose profile types are too long for the index", () => {
    const typesOf = (length: number): Uint8Array =>
      encodeProfileColumns(
        buildProfileColumns(
          Array.from({ length: 128 }, (_, n) => ({
            ...row,
            labels: { __profile_type__: `${100 + n}`.padEnd(length, "x") },
          })),
        ),
      );
    const { meta, failures } = buildSegment({
      ...SEGMENT_IDENTITY,
      datasets: [
        { tenant: "one", service: "shop", batches: [typesOf(8_193)] },
        { tenant: "acme", service: "shop", batches: [typesOf(8_192)] },
      ],
    });
    expect(decodeBlockMeta(meta).datasets).toMatchObject([{ tenant: "acme" }]);
    const message = "the profile types of the service are too long in total: length=1048704 limit=1048576";
    expect(failures).toEqual([{ dataset: 0, message }]);
  });

  it("leaves out a dataset with names that the index rejects, and keeps the others", () => {
    const types = Array.from({ length: 4_097 }, (_, n) => ({
      ...row,
      labels: { __profile_type__: `t${n}` },
    }));
    const { meta, failures } = buildSegment({
      ...SEGMENT_IDENTITY,
      datasets: [
        { tenant: "one", service: "s".repeat(16_385), batches: [batch.slice()] },
        { tenant: "acme", service: "shop", batches: [batch.slice()] },
        { tenant: "one", service: "shop", batches: [encodeProfileColumns(buildProfileColumns(types))] },
      ],
    });
    expect(decodeBlockMeta(meta).datasets).toMatchObject([{ tenant: "acme" }]);
    expect(failures).toEqual([
      { dataset: 0, message: "the service name is too long: length=16385 limit=16384" },
      { dataset: 2, message: "a service has too many profile types at once: count=4097 limit=4096" },
    ]);
  });

  it("builds the same bytes when datasets and segments share an arena", () => {
    fc.assert(
      fc.property(
        fc.array(fc.array(anyRow, { minLength: 1, maxLength: 4 }), { maxLength: 3 }),
        (services) => {
          const datasets = services.map((rows, index) => ({
            tenant: "acme",
            service: `shop-${index}`,
            batches: rows.map((each) => encodeProfileColumns(buildProfileColumns([each]))),
          }));
          const alone = buildSegment({ ...SEGMENT_IDENTITY, datasets });
          const arena = new Arena({ chunkBytes: 1 << 10, keptBytes: 1 << 14 });
          const shared = [1, 2].map(() => buildSegment({ ...SEGMENT_IDENTITY, datasets }, arena));
          expect(shared).toEqual([alone, alone]);
        },
      ),
      { numRuns: 50 },
    );
  });

  it("leaves out a dataset that cannot be decoded, reports why, and keeps the others", () => {
    const { bytes, failures } = buildSegment({
      ...SEGMENT_IDENTITY,
      datasets: [
        { tenant: "acme", service: "broken", batches: [batch.slice(0, 40)] },
        { tenant: "acme", service: "shop", batches: [batch] },
      ],
    });
    expect(readBlockMeta(bytes).datasets.map(({ service }) => service)).toEqual(["shop"]);
    expect(failures).toEqual([{ dataset: 0, message: expect.stringContaining("profile columns") }]);
  });
});
