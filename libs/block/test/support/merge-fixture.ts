import { type ProfileColumns, ProfileMerger } from "@hearth/profile";
import { buildProfileColumns, sketchRows, type RowSketch } from "@hearth/testing";
import {
  type BlockMeta,
  BlockWriter,
  MemoryPartSink,
  mergeBlocks,
  type MergeDeletions,
  type MergeSource,
  type RangeReader,
} from "../../src/index.ts";
import { readDataset } from "./read-dataset.ts";
import { SEGMENT, targetKindOfLevel } from "../../src/block-kind.ts";

export const never = new AbortController().signal;

/** A row and the dataset that it belongs to. */
export interface PlacedRow {
  readonly tenant: string;
  readonly service: string;
  readonly row: RowSketch;
}

export interface StoredBlock {
  readonly meta: BlockMeta;
  readonly bytes: Uint8Array;
}

/** Returns a block ID (a ULID) whose timestamp increases with `number`. */
export function blockId(number: number): string {
  return `01J2VJ${String(number).padStart(3, "0")}DC160REPAD2VN88XN`;
}

/** Pages are tiny, so that a few rows fill several. */
export const pageValues = 3;
const IDENTITY = { tenant: "", shard: 7, kind: SEGMENT, createdBy: "writer-0" };

/**
 * Builds a segment from the given rows. Datasets are written in the order in which they first
 * appear in the input. If there are no rows, the result is a zero-length object.
 */
export function segmentOf(placed: readonly PlacedRow[], number: number): StoredBlock {
  if (placed.length === 0) return emptySegment(number);
  const sink = new MemoryPartSink();
  const writer = new BlockWriter(IDENTITY, sink, { pageValues });
  for (const rows of Map.groupBy(placed, ({ tenant, service }) => `${tenant}/${service}`).values()) {
    const columns = buildProfileColumns(rows.map(({ row }) => row));
    writer.addDataset(rows[0]!.tenant, rows[0]!.service, sorted(columns));
  }
  const meta = writer.finish(blockId(number));
  return { meta, bytes: sink.build() };
}

/** Builds a segment with one dataset. */
export function blockOf(
  tenant: string,
  service: string,
  columns: ProfileColumns,
  number: number,
): StoredBlock {
  const sink = new MemoryPartSink();
  const writer = new BlockWriter(IDENTITY, sink);
  writer.addDataset(tenant, service, sorted(columns));
  const meta = writer.finish(blockId(number));
  return { meta, bytes: sink.build() };
}

function sorted(columns: ProfileColumns): ProfileColumns {
  const merger = new ProfileMerger();
  merger.add(columns);
  return merger.build();
}

function emptySegment(number: number): StoredBlock {
  const times = { minTimeMs: 0, maxTimeMs: 0 };
  const meta = { ...IDENTITY, ...times, id: blockId(number), formatVersion: 6, sizeBytes: 0, datasets: [] };
  return { meta, bytes: new Uint8Array(0) };
}

export function readerOf(bytes: Uint8Array): RangeReader {
  return { read: async (offset, length) => bytes.slice(offset, offset + length) };
}

export function sourceOf({ meta, bytes }: StoredBlock): MergeSource {
  return { meta, reader: readerOf(bytes) };
}

export interface Merged {
  readonly blocks: readonly StoredBlock[];
  readonly rowsIn: number;
  readonly rowsOut: number;
  readonly duplicateRows: number;
  readonly deletedRows: ReadonlyMap<string, number>;
  readonly summedRows: number;
}

export async function merge(
  blocks: readonly StoredBlock[],
  deletions?: MergeDeletions,
  outputLevel = 0,
): Promise<Merged> {
  const openSink = (): MemoryPartSink => new MemoryPartSink();
  const input = {
    sources: blocks.map(sourceOf),
    openSink,
    targetKind: targetKindOfLevel(outputLevel),
    pageValues,
    ...(deletions && { deletions }),
  };
  const { outputs, ...counts } = await mergeBlocks(input, never);
  return { ...counts, blocks: outputs.map(({ meta, sink }) => ({ meta, bytes: sink.build() })) };
}

/**
 * Returns the rows of all the blocks as a sorted list of strings, so that tests can compare them
 * regardless of which block holds which row.
 */
export async function rowsOf(blocks: readonly StoredBlock[]): Promise<string[]> {
  const datasets = blocks.flatMap(({ meta, bytes }) => meta.datasets.map((dataset) => ({ dataset, bytes })));
  const placed = await Promise.all(
    datasets.map(async ({ dataset, bytes }) =>
      sketchRows(await readDataset(bytes, dataset)).map(({ ...row }) => ({ ...dataset, row })),
    ),
  );
  return placed.flat().map(rowText).sort();
}

/**
 * Formats a row as a string for comparisons. The order of the samples does not affect the result,
 * and a missing span ID is treated as 0.
 */
export function rowText({ tenant, service, row }: PlacedRow): string {
  const samples = row.samples.map(([stack, value, span]) => `${stack}=${value}@${span ?? 0}`).sort();
  const labels = Object.entries(row.labels).map(String).sort();
  return JSON.stringify([tenant, service, labels, row.timeMs, row.timeRestNanos ?? 0, row.id, samples]);
}
