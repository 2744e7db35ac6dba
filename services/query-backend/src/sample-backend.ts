import { create, fromBinary, type MessageInitShape } from "@bufbuild/protobuf";
import { type BlockMeta, BlockMetaSchema } from "@hearth/proto/hearth/block/v1";
import { InvokeRequestSchema, type InvokeResponse, type QuerySchema } from "@hearth/proto/hearth/query/v1";
import type { QueryWorkers } from "./worker/query-workers.ts";
import { SAMPLE } from "./worker/sample-blocks.ts";

/** How often the queries are repeated. After that, V8 has optimized their loops. */
const ROUNDS = 3;

const QUERIES: readonly NonNullable<MessageInitShape<typeof QuerySchema>["query"]>[] = [
  { case: "labelNames", value: {} },
  { case: "labelValues", value: { name: SAMPLE.label } },
  { case: "series", value: {} },
  {
    case: "timeSeries",
    value: { originMs: BigInt(SAMPLE.startMs), stepMs: 60_000n, groupBy: [SAMPLE.label] },
  },
  { case: "tree", value: {} },
  { case: "pprof", value: {} },
  {
    case: "usage",
    value: { startMs: SAMPLE.startMs, stepMs: 60_000, stepCount: 60, talliedType: SAMPLE.profileType },
  },
  { case: "cells", value: { bySlot: true, maxCells: 100, maxSums: 1_000_000 } },
];

/**
 * A query backend over made-up blocks in memory. Its queries run on the real threads, and so warm
 * up their code, but they touch neither the bucket nor the caches nor the metrics.
 */
export class SampleBackend {
  readonly sample = SAMPLE;
  readonly blocks: readonly BlockMeta[];
  readonly #workers: QueryWorkers;
  readonly #objects: ReadonlyMap<string, Uint8Array>;

  static async open(workers: QueryWorkers, signal: AbortSignal): Promise<SampleBackend> {
    const built = await workers.buildSample(signal);
    return new SampleBackend(
      workers,
      new Map(built.map(({ meta, bytes }) => [fromBinary(BlockMetaSchema, meta), bytes])),
    );
  }

  private constructor(workers: QueryWorkers, blocks: ReadonlyMap<BlockMeta, Uint8Array>) {
    this.#workers = workers;
    this.blocks = [...blocks.keys()];
    this.#objects = new Map(Array.from(blocks, ([{ id }, bytes]) => [id, bytes]));
  }

  invoke(
    request: MessageInitShape<typeof InvokeRequestSchema>,
    signal: AbortSignal,
  ): Promise<InvokeResponse> {
    return this.#workers.invokeSample(create(InvokeRequestSchema, request), this.#objects, signal);
  }

  /** Runs each common kind of query over whole blocks, and over a part of them. */
  async warmUp(signal: AbortSignal): Promise<void> {
    const scope = { tenants: [SAMPLE.tenant], blocks: [...this.blocks], endTimeMs: BigInt(SAMPLE.endMs) };
    for (let round = 0; round < ROUNDS; round++) {
      const startTimeMs = BigInt(SAMPLE.startMs + round * 90_000);
      for (const query of QUERIES) await this.invoke({ ...scope, startTimeMs, queries: [{ query }] }, signal);
    }
  }
}
