/*
 * Predicts the peak memory of a leaf (one backend's share of a query) from the metadata of its
 * datasets. A short leaf, with little data, takes about as much as all its decoded datasets. A long
 * one sums a dataset at a time, so it takes the largest of them, its running sums, all that it has
 * fetched ahead, and the garbage that accumulates until V8 collects it. The numbers were measured;
 * the metric `pyroscope_task_memory_ratio` shows how accurate they are.
 */
import { kindOfLevel } from "@hearth/block";
import { type Dataset, SectionKind } from "@hearth/proto/hearth/block/v1";
import type { InvokeRequest, Query } from "@hearth/proto/hearth/query/v1";
import type { MemoryNeed } from "@hearth/worker-pool";
import { memoryLimitsOf } from "../leaf/stacks/memory-limits.ts";
import { readsStacks } from "./split-leaf.ts";

const MIB = 2 ** 20;
const BYTES_PER = {
  dataset: 4_000,
  series: 200,
  row: 60,
  labelByte: 6,
  stack: 150,
  symbolByte: 8,
  sample: 16,
};
/** Samples are read in pages of about this many. */
const PAGE_SAMPLES = 2 ** 18;
/** The summed rows of a dataset take about this much, however many profiles they stand for. */
const SUMMED_ROWS_BYTES = MIB / 2;
/** An estimate reads a subset of a dataset's samples. Its time budget keeps that near this size. */
const SUBSAMPLE_BYTES = 48 * MIB;
const GARBAGE_BYTES = { labels: 40 * MIB, rows: 80 * MIB, stacks: 80 * MIB };
/** Datasets have many stacks in common, so the running sums grow by only this share of each. */
const RUNNING_SUMS_SHARE = { samples: 1 / 6, subsamples: 1 / 96 };
/** The memory per node of a resulting tree, including the extra nodes that a backend keeps. */
const RESULT_NODE_BYTES = 300;
/** Datasets repeat labels and symbols, so all but the largest count with only this share. */
const FURTHER_SHARE = 1 / 2;
/** Even a tiny pprof takes columns with an entry for each stack of its thread's shared table. */
const SHARED_STACK_BYTES = 80;

/**
 * @param workingBytes - the memory for which the thread has sized its tables.
 * @param sharedStackCount - the number of stacks in the thread's shared table of symbols.
 */
export function leafNeed(
  { blocks, neighborBlocks, queries, downsampling }: InvokeRequest,
  { workingBytes, sharedStackCount }: Record<"workingBytes" | "sharedStackCount", number>,
): MemoryNeed {
  const needsStacks = queries.some(readsStacks);
  let [totalBytes, largestBytes, stackCount] = [0, 0, 0];
  const neighbors = new Set(neighborBlocks);
  for (const block of blocks) {
    for (const dataset of block.datasets) {
      const has = (wanted: SectionKind): boolean =>
        dataset.optionalSections.some(({ kind }) => kind === wanted);
      const isSubsample = downsampling?.maxSamplingInterval && has(SectionKind.RETAINED);
      const isSummed =
        kindOfLevel(block.level).type === "rollup" || (downsampling?.minutes && has(SectionKind.MINUTES));
      const rowBytes = Math.min(rowBytesOf(dataset), isSummed ? SUMMED_ROWS_BYTES : Infinity);
      const stackBytes =
        needsStacks && !neighbors.has(block.id)
          ? Math.min(stackBytesOf(dataset), isSubsample ? SUBSAMPLE_BYTES : Infinity)
          : 0;
      totalBytes += rowBytes + stackBytes;
      largestBytes = Math.max(largestBytes, rowBytes + stackBytes);
      stackCount += dataset.stacktraceCount;
    }
  }

  const sumsBytes = downsampling
    ? Math.min(RUNNING_SUMS_SHARE.subsamples * totalBytes, workingBytes)
    : Math.min(RUNNING_SUMS_SHARE.samples * totalBytes, workingBytes / 2);
  const longBytes = needsStacks
    ? Math.max(largestBytes, GARBAGE_BYTES.stacks) + sumsBytes
    : largestBytes + GARBAGE_BYTES[queries.every(keepsOnlyLabels) ? "labels" : "rows"];
  const shortBytes = largestBytes + FURTHER_SHARE * (totalBytes - largestBytes);
  // Half of the budget for fetching holds buffers. The other half holds rows that the cache counts.
  const readBytes = Math.min(shortBytes, longBytes + memoryLimitsOf(workingBytes).fetchBytes / 2);
  const resultBytes = RESULT_NODE_BYTES * Math.min(stackCount, Math.max(0, ...queries.map(maxNodesOf)));
  // Metadata cannot tell how many stacks a filter or a subsample leaves, or how many datasets
  // share. So a leaf may try with much less, and stops by itself if that is not enough.
  const minBytes = Math.min(readBytes + resultBytes, 2 * workingBytes) / 3;
  const sharedBytes = queries.some(({ query }) => query.case === "pprof")
    ? SHARED_STACK_BYTES * sharedStackCount
    : 0;
  return {
    kind: "read",
    bytes: Math.max(readBytes + resultBytes, sharedBytes),
    minBytes,
  };
}

function rowBytesOf({ seriesCount, rowCount, sections }: Dataset): number {
  const labels = sections.find(({ kind }) => kind === SectionKind.SERIES || kind === SectionKind.ROWS);
  const labelBytes = BYTES_PER.labelByte * Number(labels?.rawSizeBytes ?? 0);
  return BYTES_PER.dataset + BYTES_PER.series * seriesCount + BYTES_PER.row * rowCount + labelBytes;
}

function stackBytesOf({ stacktraceCount, symbolBytes, sampleCount }: Dataset): number {
  const sampleBytes = BYTES_PER.sample * Math.min(Number(sampleCount), PAGE_SAMPLES);
  return BYTES_PER.stack * stacktraceCount + BYTES_PER.symbolByte * symbolBytes + sampleBytes;
}

function keepsOnlyLabels({ query }: Query): boolean {
  return query.case === "series" || query.case === "dryRun";
}

function maxNodesOf({ query }: Query): number {
  return query.case === "tree" ? Number(query.value.maxNodes) : 0;
}
