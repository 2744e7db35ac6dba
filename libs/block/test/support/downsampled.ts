/** Writes and reads blocks with subsamples and sums. The readers look at the first dataset. */
import { ProfileMerger, type RowColumns } from "@hearth/profile";
import { buildProfileColumns, type RowSketch, stackOf } from "@hearth/testing";
import {
  BlockWriter,
  decodeSubsamples,
  decodeNames,
  decodeSummedRows,
  decodeSymbols,
  fetchRetainedSamples,
  fetchSections,
  MemoryPartSink,
  pageOfRetainedSamples,
  rollUp,
  type RollupPeriod,
  type SectionKind,
  type SummedKind,
  type SummedRows,
} from "../../src/index.ts";
import { blockId, never, readerOf, sourceOf, type StoredBlock } from "./merge-fixture.ts";
import { readDataset } from "./read-dataset.ts";

/** Writes a block that gets subsamples and minutes however small it is, unless it `isOld`. */
export function downsampledBlock(
  rows: readonly RowSketch[],
  number: number,
  { tenant = "acme", level = 1, shard = 1, isOld = false, pageValues = 1024 } = {},
): StoredBlock {
  const [sink, least] = [new MemoryPartSink(), isOld ? Infinity : 0];
  const options = { pageValues, downsampledFrom: { values: least, rows: least } };
  const writer = new BlockWriter({ tenant, shard, level, createdBy: "" }, sink, options);
  for (const [service, own] of Map.groupBy(rows, ({ labels }) => labels["service_name"]!))
    writer.addDataset(tenant, service, ProfileMerger.merge([buildProfileColumns(own)]));
  return { meta: writer.finish(blockId(number)), bytes: sink.build() };
}

export async function rollupOf(
  blocks: readonly StoredBlock[],
  period: RollupPeriod,
  memoryBytes = 2 ** 30,
): Promise<StoredBlock | undefined> {
  const entropy = Buffer.from(String(period.startMs).padStart(10).slice(0, 10));
  const input = { sources: blocks.map(sourceOf), period, entropy, memoryBytes };
  const rollup = await rollUp({ ...input, openSink: () => new MemoryPartSink() }, never);
  return rollup && { meta: rollup.meta, bytes: rollup.sink.build() };
}

export async function readSums(block: StoredBlock, kind: SummedKind): Promise<SummedRows> {
  return decodeSummedRows(await readSection(block, kind), { ...block.meta.datasets[0]!, kind });
}

export interface ReadSubsample {
  readonly samplingInterval: number;
  /** The sampling interval of each profile type, of which `samplingInterval` is the first. */
  readonly samplingIntervals: readonly number[];
  readonly stacktraceCount: number;
  /** Adds up the samples whose stacks start with `prefix`. */
  readonly sumOf: (prefix: string) => number;
}

export async function readSubsamples(block: StoredBlock): Promise<ReadSubsample[]> {
  const { meta, bytes } = block;
  const dataset = meta.datasets[0]!;
  const { rows }: { rows: RowColumns } = await (meta.kind.type === "rollup"
    ? readSums(block, "hours")
    : readDataset(bytes, dataset));
  const allRows = rows.series.map((_, row) => row);
  const subsamples = decodeSubsamples(await readSection(block, "subsamples"), dataset, meta.id).map(
    async (subsample) => {
      const names = decodeNames(await readSection(block, "names", subsample.symbols));
      const symbols = decodeSymbols(await readSection(block, "symbols", subsample.symbols), names);
      const retained = await fetchRetainedSamples(
        subsample,
        { rows, reader: readerOf(bytes), block: meta.id },
        never,
      );
      const { count, stacktrace, value } = pageOfRetainedSamples(retained, rows, allRows).samples;
      const stacks = Array.from(stacktrace.subarray(0, count), (stack) => stackOf(symbols, stack));
      const sumOf = (prefix: string): number =>
        stacks.reduce((sum, stack, i) => sum + (stack.startsWith(prefix) ? value.low[i]! : 0), 0);
      const samplingIntervals = subsample.types.map(({ samplingInterval }) => samplingInterval);
      return {
        samplingInterval: samplingIntervals[0]!,
        samplingIntervals,
        stacktraceCount: subsample.stacktraceCount,
        sumOf,
      };
    },
  );
  return Promise.all(subsamples);
}

async function readSection(
  { meta, bytes }: StoredBlock,
  kind: SectionKind,
  sections = meta.datasets[0]!.sections,
): Promise<Uint8Array> {
  const source = { reader: readerOf(bytes), block: meta.id };
  return (await fetchSections({ ...meta.datasets[0]!, sections }, [kind], source, never)).get(kind)!;
}
