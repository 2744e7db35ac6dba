import { zstdDecompressSync } from "node:zlib";
import { Arena, heap } from "@hearth/columns";
import { DataLossError, InvariantError } from "@hearth/errors";
import { ProfileMerger, type ProfileColumns } from "@hearth/profile";
import { buildProfileColumns, PageCollector, sketchRows, type RowSketch } from "@hearth/testing";
import { describe, expect, it } from "@jest/globals";
import fc from "fast-check";
import { parquetReadObjects } from "hyparquet";
import { blockId, never, readerOf } from "../../test/support/merge-fixture.ts";
import { DATASET_SECTIONS, decodeDataset } from "../merge/source-reader.ts";
import { BlockWriter, fetchSections, MemoryPartSink, readSamplePages, type PageSource } from "../index.ts";
import { decodeProfiles, encodeProfiles } from "./profiles-section.ts";
import { kindOfLevel } from "../block-kind.ts";

type Samples = RowSketch["samples"];

/** Gives each row a series of its own. Rows of the same time belong to the same profile. */
function columnsOf(all: readonly Samples[], timeOf = (_row: number) => 0): ProfileColumns {
  const rows = all.map((samples, i) => ({
    labels: { row: `${100 + i}` },
    timeMs: timeOf(i),
    id: 1,
    samples,
  }));
  const columns = ProfileMerger.merge([buildProfileColumns(rows)]);
  const { spanId } = columns.samples;
  const traceId = spanId && new Uint8Array(2 * spanId.length).map((_, i) => spanId[i >> 1]!);
  return { ...columns, samples: { ...columns.samples, traceId } };
}

async function store(
  columns: ProfileColumns,
  pageValues = 1_000,
): Promise<PageSource & { bytes: Uint8Array }> {
  const sink = new MemoryPartSink();
  const writer = new BlockWriter({ tenant: "acme", shard: 1, kind: kindOfLevel(1), createdBy: "" }, sink, {
    pageValues,
  });
  writer.addDataset("acme", "shop", columns);
  const meta = writer.finish(blockId(1)).datasets[0]!;
  const bytes = sink.build();
  const from = { reader: readerOf(bytes), direct: readerOf(bytes), block: "b" };
  const { stored } = decodeDataset(meta, await fetchSections(meta, DATASET_SECTIONS, from, never), heap);
  const arena = new Arena({ chunkBytes: 4096 });
  return { ...from, bytes, meta, stored, stacktraceCount: meta.stacktraceCount, arena };
}

async function read(
  source: PageSource,
  selected: readonly number[],
): Promise<ReturnType<PageCollector["build"]>> {
  const pages = new PageCollector();
  for await (const page of readSamplePages(source, Uint32Array.from(selected), never)) pages.add(page);
  return pages.build(source.stored.rows);
}

const samplesOf = (stacks: string, values: readonly bigint[], span?: number): Samples =>
  Array.from(stacks, (stack, i) => (span ? [stack, values[i]!, span] : [stack, values[i]!]));

/** There are few choices, so that many rows have their stack traces or their values in common. */
const anyRow = fc
  .tuple(
    fc.constantFrom("", "a", "abc", "abd", "dba", "b"),
    fc.constantFrom(
      [1n, 1n, 1n],
      [1n, 2n, 3n],
      [5n, 10n, 5n],
      [2n ** 61n, 1n, 3n],
      [2n ** 52n, 2n ** 52n, 2n ** 53n],
    ),
    fc.constantFrom(1n, 2n, 3n, 10_000_000n, 2n ** 40n),
    fc.constantFrom(0, 0, 0, 1, 2),
  )
  .map(([stacks, values, by, span]) =>
    samplesOf(
      stacks,
      values.map((value) => (value * by) % 2n ** 63n || 1n),
      span,
    ),
  );

const counted = samplesOf("abc", [2n, 7n, 1n]);
const timed = samplesOf("abc", [20n, 70n, 10n]);
const one = (value: bigint, span?: number): Samples => samplesOf("a", [value], span);
const threePages = () =>
  store(
    columnsOf([counted, timed, counted], (row) => row),
    1,
  );

describe("pages of samples", () => {
  it("restore any selection of rows, whatever those have in common", async () => {
    const anyRows = fc.array(fc.tuple(anyRow, fc.nat(3), fc.boolean()), { minLength: 1, maxLength: 12 });
    await fc.assert(
      fc.asyncProperty(anyRows, fc.constantFrom(1, 4, 100), async (rows, pageValues) => {
        const columns = columnsOf(
          rows.map(([samples]) => samples),
          (row) => rows[row]![1],
        );
        const selected = [...rows.keys()].filter((row) => rows[row]![2]);
        const want = sketchRows(columns).map((row, i) => (rows[i]![2] ? row : { ...row, samples: [] }));
        const source = await store(columns, pageValues);
        const got = await read(source, selected);
        expect(sketchRows({ ...columns, ...got })).toEqual(want);
        expect(got.samples.traceId?.filter((_, i) => i % 2 === 0)).toEqual(got.samples.spanId);
      }),
    );
  });

  it.each([
    { name: "nothing", rows: [samplesOf("ab", [2n, 7n]), counted], stacks: [0, 2], values: [0, 2] },
    { name: "multiples", rows: [timed, counted], stacks: [0, 0], values: [0, 0] },
    {
      name: "stack traces",
      rows: [counted, samplesOf("abc", [8n, 24n, 16n])],
      stacks: [0, 0],
      values: [0, 3],
    },
    { name: "values", rows: [counted, samplesOf("abd", [2n, 7n, 1n])], stacks: [0, 3], values: [0, 3] },
    {
      name: "one span of two",
      rows: [one(1n, 1), one(1n, 2), one(4n, 1)],
      stacks: [0, 1, 0],
      values: [0, 1, 0],
    },
    { name: "the low parts", rows: [one(2n ** 53n), one(2n ** 54n)], stacks: [0, 0], values: [0, 1] },
  ])("share entries between rows that have in common: $name", async ({ rows, stacks, values }) => {
    const { stackIndex, valueIndex } = (await store(columnsOf(rows))).stored.positions;
    expect([[...stackIndex], [...valueIndex]]).toEqual([stacks, values]);
  });

  it.each([
    { name: "follow time, and end between profiles", times: [2, 1, 0, 2, 1, 0], want: [2, 1, 0, 2, 1, 0] },
    { name: "end within a profile that is far too large", times: [0, 0, 0, 0, 0], want: [0, 0, 0, 0, 1] },
  ])("$name", async ({ times, want }) => {
    const { stored } = await store(
      columnsOf(
        times.map(() => counted),
        (row) => times[row]!,
      ),
      3,
    );
    expect([...stored.positions.page!]).toEqual(want);
  });

  it("are Parquet files, each with only the columns that it needs", async () => {
    const { bytes, stored } = await store(
      columnsOf([one(1n), one(1n, 9), one(2n ** 53n + 3n)], (row) => row),
      1,
    );
    const compressors = { ZSTD: (input: Uint8Array) => zstdDecompressSync(input) };
    const files = stored.pages.map(({ offset, sizeBytes }) => bytes.slice(offset, offset + sizeBytes).buffer);
    const stack = { stacktrace_delta: expect.any(Number) };
    expect(await Promise.all(files.map((file) => parquetReadObjects({ file, compressors })))).toEqual([
      [{ ...stack, value: 1 }],
      [expect.objectContaining({ value: 1, span_id_0: 9 })],
      [{ ...stack, value: 3, value_high: 2 }],
    ]);
  });

  it.each([2n ** 16n - 1n, 2n ** 16n, 2n ** 31n - 1n, 2n ** 31n, 2n ** 52n - 1n, 2n ** 63n - 1n])(
    "keep the value %s exactly",
    async (value) => {
      const columns = columnsOf([samplesOf("ab", [1n, value])]);
      const got = await read(await store(columns), [0]);
      expect(sketchRows({ ...columns, ...got })).toEqual(sketchRows(columns));
    },
  );

  it.each([{ selected: [1] }, { selected: [0, 1] }])(
    "are fetched in one request: $selected",
    async ({ selected }) => {
      const source = await threePages();
      const lengths: number[] = [];
      const reader = {
        read(offset: number, length: number) {
          lengths.push(length);
          return source.reader.read(offset, length, never);
        },
      };
      await read({ ...source, reader }, selected);
      expect(lengths).toEqual([
        selected.reduce((sum, page) => sum + source.stored.pages[page]!.sizeBytes, 0),
      ]);
    },
  );

  it("can be read without their span and trace IDs", async () => {
    const source = await store(columnsOf([one(1n, 1), one(4n, 2)]));
    const { rows, samples } = await read(source, [0, 1]);
    expect(await read({ ...source, ignoresSpans: true }, [0, 1])).toEqual({
      rows,
      samples: { ...samples, spanId: undefined, traceId: undefined },
    });
  });

  it("are checked alone, and read once more if they seem corrupt", async () => {
    const source = await threePages();
    const corrupt = source.bytes.slice();
    corrupt[source.stored.pages[2]!.offset - 1]! ^= 1;
    const reader = readerOf(corrupt);
    expect(await read({ ...source, reader }, [0, 1, 2])).toEqual(await read(source, [0, 1, 2]));
    expect(await read({ ...source, reader, direct: reader }, [0, 2])).toEqual(await read(source, [0, 2]));
    await expect(read({ ...source, reader, direct: reader }, [1])).rejects.toThrow(DataLossError);
  });

  it("never reach the Parquet library if any byte is changed", async () => {
    const source = await threePages();
    for (let at = 0; at < source.meta.sections[0]!.sizeBytes; at++) {
      const corrupt = source.bytes.slice();
      corrupt[at]! ^= 0x40;
      const reader = readerOf(corrupt);
      await expect(read({ ...source, reader, direct: reader }, [0, 1, 2])).rejects.toThrow(
        "section is corrupt",
      );
    }
  });

  it("are rejected if they refer to an unknown stack trace", async () => {
    await expect(read({ ...(await threePages()), stacktraceCount: 3 }, [0])).rejects.toThrow(DataLossError);
  });

  it.each([
    { name: "entries beyond all samples", change: { valueIndex: Uint32Array.of(0, 0, 7) } },
    { name: "later stack traces", change: { stackIndex: Uint32Array.of(0, 0, 1) } },
    { name: "pages with a gap", change: { page: Uint32Array.of(0, 0, 2) } },
  ])("are rejected if the rows refer to $name", async ({ change }) => {
    const { stored } = await threePages();
    const bytes = encodeProfiles({ ...stored, positions: { ...stored.positions, ...change } });
    expect(() => decodeProfiles(bytes, { series: 3, samples: 9 })).toThrow(DataLossError);
  });

  it.each(["low", "high"] as const)("are not written if the %s part of a value has changed", async (part) => {
    const columns = columnsOf([counted, one(2n ** 53n)]);
    columns.samples.value[part]![1]!++;
    await expect(store(columns)).rejects.toThrow(InvariantError);
  });
});
