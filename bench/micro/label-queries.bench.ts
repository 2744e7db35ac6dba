import { create } from "@bufbuild/protobuf";
import { type BlockMeta, SectionCodec, SectionKind } from "@hearth/proto/hearth/block/v1";
import { QueryMetadataResponseSchema } from "@hearth/proto/hearth/metastore/v1";
import { InvokeResponseSchema } from "@hearth/proto/hearth/query/v1";
import { systemClock } from "@hearth/runtime";
import { MetricRegistry, noopLogger } from "@hearth/telemetry";
import { bench, group } from "mitata";

import { QueryWarnings } from "../../services/query-frontend/src/query-context.ts";
import { CorruptBlocks } from "../../services/query-frontend/src/corruption/corrupt-blocks.ts";
import { LABEL_SECTIONS } from "../../services/query-frontend/src/plan/planned-blocks.ts";
import { PartialResults } from "../../services/query-frontend/src/partial-results.ts";
import { QueryExecutor } from "../../services/query-frontend/src/execute/query-executor.ts";
import { queryFrontendMetrics } from "../../services/query-frontend/src/metrics.ts";
import { BlockSender } from "../../services/query-backend/src/worker/block-exchange.ts";

const reading = { signal: new AbortController().signal, warnings: new QueryWarnings() };
const BLOCKS = 280;
const DATASETS = 5;
const PODS = Array.from({ length: 20 }, (_, i) => `pod-${i}`);
const metrics = queryFrontendMetrics(new MetricRegistry());
const { SERIES, PROFILES, NAMES, SAMPLES, SYMBOLS } = SectionKind;

/**
 * Measures the time that label queries spend in the query frontend and on a query backend's main
 * thread. Time spent in sockets and worker threads is not included.
 */
export function register(): void {
  const kept = Array.from({ length: BLOCKS }, (_, n) => blockMeta(n));
  const sameMessages = (): BlockMeta[] => kept;
  // Creates new message objects for the same blocks, to imitate metadata that arrives from another
  // process.
  const copies = (): BlockMeta[] => kept.map((block) => ({ ...block }));
  group(`values of a label, ${BLOCKS} blocks of ${DATASETS} datasets`, () => {
    const cached = executor(sameMessages);
    bench("repeated query", () => queryLabels(cached));
    const remote = executor(copies);
    bench("repeated query, metastore in another process", () => queryLabels(remote));
    bench("first query", () => queryLabels(executor(sameMessages)));
  });
  group(`sending blocks to a worker thread, ${BLOCKS} blocks of ${DATASETS} datasets`, () => {
    const sender = new BlockSender();
    bench("known messages", () => sender.pack(sameMessages(), Infinity));
    bench("known blocks in new messages", () => sender.pack(copies(), Infinity));
  });
}

function queryLabels(executor: QueryExecutor): Promise<string[]> {
  const range = { startMs: 0, endMs: 86_400_000 };
  const scope = { tenants: ["acme"], range, matchers: [], sections: LABEL_SECTIONS };
  return executor.labels(scope, { case: "labelValues", value: { name: "pod" } }, reading);
}

function executor(blocks: () => BlockMeta[]): QueryExecutor {
  const metadata = {
    queryMetadata: () => Promise.resolve(create(QueryMetadataResponseSchema, { blocks: blocks() })),
    queryMetadataLabels: unexpected,
    getBlocks: unexpected,
    getTenant: unexpected,
  };
  const backend = {
    invoke: ({ blocks: read = [] }: { blocks?: readonly unknown[] }) => {
      const byBlock = read.flatMap(() => [PODS.length, ...PODS.keys()]);
      const report = { case: "labelValues" as const, value: { values: PODS, byBlock } };
      return Promise.resolve(create(InvokeResponseSchema, { reports: [{ report }] }));
    },
  };
  const corruptBlocks = new CorruptBlocks({
    metadata,
    openBucket: () => Promise.reject(new Error("no bucket")),
    clock: systemClock,
    logger: noopLogger,
  });
  return new QueryExecutor(
    {
      leafBytes: 64 * 2 ** 20,
      blockCostBytes: 2 ** 20,
      maxLeaves: 256,
      maxReadBytes: 0,
      maxConcurrentReads: 32,
      timeoutMs: 30_000,
      exactTimeoutMs: 30_000,
      maxConcurrentQueries: 100,
      maxResponseBytes: 2 ** 30,
      maxMetadataBytes: 2 ** 30,
    },
    {
      metadata,
      backend,
      merger: { overlaps: async () => [] },
      partialResults: new PartialResults(Infinity),
      corruptBlocks,
      limitsFor: () => ({
        failOnPartialResponse: false,
        allowEstimates: true,
        timeBudgetMs: 1000,
        symbolizerEnabled: true,
        symbolizerMaxUnresolvedLocations: 0,
      }),
      clock: systemClock,
      metrics,
      logger: noopLogger,
    },
  );
}

function unexpected(): Promise<never> {
  return Promise.reject(new Error("label queries must not call this"));
}

function blockMeta(number: number): BlockMeta {
  const datasets = Array.from({ length: DATASETS }, (_, n) => ({
    $typeName: "hearth.block.v1.Dataset" as const,
    tenant: 1,
    name: 2 + n,
    minTimeMs: 1_767_225_600_000n,
    maxTimeMs: 1_767_225_601_000n,
    offset: BigInt(n * 40_000),
    sizeBytes: 40_000n,
    sections: [SERIES, PROFILES, NAMES, SAMPLES, SYMBOLS].map((kind, at) => ({
      $typeName: "hearth.block.v1.Section" as const,
      kind,
      offset: BigInt(n * 40_000 + at * 6_000),
      sizeBytes: 6_000n,
      rawSizeBytes: 9_000n,
      crc: 0xdeadbeef,
      codec: SectionCodec.ZSTD,
    })),
    optionalSections: [],
    labels: [2, 0, 1, 2, 3],
    seriesCount: 4,
    rowCount: 100,
    sampleCount: 5_000n,
    stacktraceCount: 1,
    symbolBytes: 100,
    rateReachMs: 15_000,
    gaugeReachMs: 0,
  }));
  return {
    $typeName: "hearth.block.v1.BlockMeta",
    formatVersion: 6,
    id: `01J2VJQPYDC160REPAD2V${String(number).padStart(5, "0")}`,
    tenant: 0,
    shard: 1 + (number % 4),
    level: 0,
    minTimeMs: 1_767_225_600_000n,
    maxTimeMs: 1_767_225_601_000n,
    createdBy: 0,
    sizeBytes: 200_000n,
    datasets,
    stringTable: ["", "acme", "a", "b", "c", "d", "e"],
  };
}
