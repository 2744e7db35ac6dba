import { setImmediate } from "node:timers/promises";
import {
  type BlockMeta,
  BlockWriter,
  buildSegment,
  decodeBlockMeta,
  MemoryPartSink,
  mergeBlocks,
  type SectionKind,
  SEGMENT,
  targetKindOfLevel,
} from "@hearth/block";
import { encodeProfileColumns, ProfileMerger } from "@hearth/profile";
import type { InvokeResponse, Usage } from "@hearth/proto/hearth/query/v1";
import { systemClock, TimeSlicer } from "@hearth/runtime";
import { buildProfileColumns, type RowSketch } from "@hearth/testing";
import { executeLeaf, type LeafDeps } from "../../src/execute-leaf.ts";
import type { LeafQuery, LeafRequest } from "../../src/leaf/leaf-request.ts";
import type { Symbolizer } from "../../src/leaf/fetch/symbolizer.ts";
import { KnownFaults } from "../../src/leaf/fetch/known-faults.ts";
import { SectionCache } from "../../src/leaf/fetch/section-cache.ts";
import { SharedTables } from "../../src/leaf/stacks/shared-tables.ts";
import { queryOf, requestOf } from "./leaf-requests.ts";

const never = new AbortController().signal;
export const TREE: LeafQuery = queryOf("tree");
export const PPROF: LeafQuery = queryOf("pprof");

export interface StoredBlock {
  readonly meta: BlockMeta;
  readonly bytes: Uint8Array;
}

/** Builds a segment of merged datasets that stores `rows` under the tenant "acme". */
export function segment(rows: readonly RowSketch[], number: number): StoredBlock {
  const sink = new MemoryPartSink();
  const writer = new BlockWriter({ tenant: "", shard: 1, kind: SEGMENT, createdBy: "test" }, sink);
  return written(rows, number, writer, sink);
}

/** Builds a block whose datasets have subsamples, sums and several pages, however small they are. */
export function pagedBlock(rows: readonly RowSketch[], number: number): StoredBlock {
  const sink = new MemoryPartSink();
  const options = { pageValues: 64, downsampledFrom: { values: 0, rows: 0 } };
  const writer = new BlockWriter({ tenant: "acme", shard: 1, level: 1, createdBy: "test" }, sink, options);
  return written(rows, number, writer, sink);
}

function written(
  rows: readonly RowSketch[],
  number: number,
  writer: BlockWriter,
  sink: MemoryPartSink,
): StoredBlock {
  const services = Map.groupBy(rows, ({ labels }) => labels["service_name"]!);
  for (const [service, ofService] of services) {
    const merger = new ProfileMerger();
    merger.add(buildProfileColumns(ofService));
    writer.addDataset("acme", service, merger.build());
  }
  const meta = writer.finish(segmentId(number));
  return { meta, bytes: sink.build() };
}

/** Like {@link segment}, but pushes the rows in batches of two, which are stored unmerged. */
export function unmergedSegment(rows: readonly RowSketch[], number: number): StoredBlock {
  const services = Map.groupBy(rows, ({ labels }) => labels["service_name"]!);
  const datasets = Array.from(services, ([service, ofService]) => ({
    tenant: "acme",
    service,
    batches: [...Map.groupBy(ofService, (_, index) => index >> 1).values()].map((pair) =>
      encodeProfileColumns(buildProfileColumns(pair)),
    ),
  }));
  const { meta, bytes } = buildSegment({ id: segmentId(number), shard: 1, createdBy: "test", datasets });
  return { meta: decodeBlockMeta(meta), bytes };
}

function segmentId(number: number): string {
  return `01J2VJ${String(number).padStart(3, "0")}DC160REPAD2VN88XN`;
}

/** Merges the blocks repeatedly until they reach the given compaction level. */
export async function mergedTo(level: number, blocks: readonly StoredBlock[]): Promise<StoredBlock[]> {
  let current = blocks;
  while (current.length > 0 && current[0]!.meta.kind.storedLevel < level) current = await mergedOnce(current);
  return [...current];
}

/**
 * Runs one round of compaction on `blocks` and returns the output blocks.
 *
 * @param outputLevel - the stored level of the daily or downsampled block to produce, or 0 for an
 *   ordinary merge to the next level.
 */
export async function mergedOnce(blocks: readonly StoredBlock[], outputLevel = 0): Promise<StoredBlock[]> {
  const sources = blocks.map(({ meta, bytes }) => ({
    meta,
    reader: { read: async (offset: number, length: number) => bytes.slice(offset, offset + length) },
  }));
  const openSink = (): MemoryPartSink => new MemoryPartSink();
  const { outputs } = await mergeBlocks(
    { sources, openSink, targetKind: targetKindOfLevel(outputLevel) },
    never,
  );
  return outputs.map(({ meta, sink }) => ({ meta, bytes: sink.build() }));
}

export interface LeafResponse extends InvokeResponse {
  readonly usage: Usage;
  /**
   * The kinds of sections that were fetched. This includes sections that were fetched only because
   * they lie between two needed sections.
   */
  readonly read: ReadonlySet<SectionKind>;
  /** The number of read requests made to object storage. */
  readonly requestCount: number;
  /** The longest chain of requests in which each started after the previous one had ended. */
  readonly roundTrips: number;
}

interface RunOptions {
  /** By default, nothing is cached. */
  readonly cache?: SectionCache;
  /** Runs that share a cache must share the tables too. */
  readonly tables?: SharedTables;
  readonly symbolizer?: Symbolizer;
}

/** Executes a leaf against in-memory blocks and records which sections it reads. */
export async function runQueries(
  blocks: readonly StoredBlock[],
  request: Partial<LeafRequest>,
  { cache = new SectionCache(0), tables = new SharedTables(), ...symbolization }: RunOptions = {},
): Promise<LeafResponse> {
  const read = new Set<SectionKind>();
  let requestCount = 0;
  let roundTrips = 0;
  const bytesOf = new Map(blocks.map(({ meta, bytes }) => [meta.id, bytes]));
  const deps: LeafDeps = {
    cache,
    faults: new KnownFaults(systemClock),
    tables,
    ...symbolization,
    // A pause waits for the pending reads, so with a real clock, round trips would depend on speed.
    slicer: new TimeSlicer({ monotonicMs: () => 0 }),
    openBlock: ({ id, datasets }) => ({
      read: async (offset, length) => {
        requestCount++;
        const trip = roundTrips + 1;
        for (const { kind, ...section } of datasets.flatMap(({ sections }) => sections))
          if (section.offset < offset + length && offset < section.offset + section.sizeBytes) read.add(kind);
        await setImmediate();
        roundTrips = Math.max(roundTrips, trip);
        return bytesOf.get(id)!.slice(offset, offset + length);
      },
    }),
  };
  const whole = requestOf({ blocks: blocks.map(({ meta }) => meta), ...request });
  const response = await executeLeaf(whole, deps, never);
  return { ...response, usage: response.usage!, read, requestCount, roundTrips };
}

/**
 * Returns a copy of the block in which sections of the given kinds are corrupted. The corruption
 * goes unnoticed unless a query decodes one of those sections.
 */
export function corrupt({ meta, bytes }: StoredBlock, kinds: readonly SectionKind[]): StoredBlock {
  const harmed = bytes.slice();
  for (const { kind, offset, sizeBytes } of meta.datasets.flatMap(({ sections }) => sections))
    if (kinds.includes(kind)) harmed.fill(0xff, offset, offset + sizeBytes);
  return { meta, bytes: harmed };
}
