import { create, type DescService, fromBinary, type MessageInitShape, toBinary } from "@bufbuild/protobuf";
import { type Client, createClient, type Interceptor } from "@connectrpc/connect";
import { defaultsOf } from "@hearth/config";
import { limitsSettings, type QueryLimits } from "@hearth/limits";
import { type BlockMeta, BlockMetaSchema, SectionKind } from "@hearth/proto/hearth/block/v1";
import {
  GetBlocksResponseSchema,
  GetTenantResponseSchema,
  type LeftOutBlockSchema,
  QueryMetadataLabelsResponseSchema,
  QueryMetadataResponseSchema,
} from "@hearth/proto/hearth/metastore/v1";
import { InvokeResponseSchema, type OmissionSchema, type ReportSchema } from "@hearth/proto/hearth/query/v1";
import { QuerierService } from "@hearth/proto/querier/v1";
import { errorInterceptor, inProcessTransport, tenantsKey } from "@hearth/rpc";
import { MetricRegistry, noopLogger } from "@hearth/telemetry";
import { ManualClock } from "@hearth/testing";
import { Threads } from "@hearth/worker-pool";
import { afterAll } from "@jest/globals";

import { QueryWarnings } from "../src/query-context.ts";
import type { AsyncQueries } from "../src/async/async-queries.ts";
import { queryFrontendSettings, type QueryFrontendSettings } from "../src/config.ts";
import { CorruptBlocks } from "../src/corruption/corrupt-blocks.ts";
import type { BackendClient, MetadataClient } from "../src/clients.ts";
import { PartialResults } from "../src/partial-results.ts";
import { QueryExecutor } from "../src/execute/query-executor.ts";
import { Merger } from "../src/merge/merger.ts";
import { queryFrontendMetrics } from "../src/metrics.ts";
import { QueryCounter } from "../src/query-counter.ts";
import type { QueryCall, QueryFrontend } from "../src/query-frontend.ts";
import { type QueryAddon, queryServices } from "../src/query-services.ts";

/**
 * The start of the time range used in tests, 2026-03-02 10:00:00 UTC. The test clock starts one
 * hour later.
 */
export const START_MS = 1_772_445_600_000;
export const END_MS = START_MS + 600_000;
export const NOW_MS = START_MS + 3_600_000;

export const noLimits: QueryLimits = {
  ...defaultsOf(limitsSettings),
  maxQueryLengthMs: 0,
  maxQueryLookbackMs: 0,
  maxFlamegraphNodesDefault: 8192,
  maxFlamegraphNodesMax: 1_048_576,
  maxFlamegraphNodesOnSelectMergeProfile: false,
  maxAsyncQueryConcurrency: 5,
  seriesAsPyroscope: false,
  failOnPartialResponse: false,
  allowEstimates: true,
  timeBudgetMs: 1000,
  includeStrippedProfiles: false,
};

export type Report = NonNullable<MessageInitShape<typeof ReportSchema>["report"]>;
type MetadataRequest = Parameters<MetadataClient["queryMetadata"]>[0];
type LabelsRequest = Parameters<MetadataClient["queryMetadataLabels"]>[0];
type InvokeRequest = Parameters<BackendClient["invoke"]>[0];

/** A fake metastore that returns canned responses and records the requests it receives. */
export class FakeMetastore implements MetadataClient {
  readonly queries: MetadataRequest[] = [];
  readonly labelQueries: LabelsRequest[] = [];
  /**
   * The blocks to return from successive `queryMetadata` calls, with one entry per call. Once the
   * list runs out, the last entry is repeated.
   */
  blocks: readonly (readonly BlockMeta[])[] = [[blockMeta()]];
  labelSets: readonly Readonly<Record<string, string>>[] = [];
  tenant: MessageInitShape<typeof GetTenantResponseSchema> = {};
  failure: Error | undefined;
  incompleteness: { message: string; isError?: boolean } | undefined;
  memoryBytes = 0n;
  leftOut: MessageInitShape<typeof LeftOutBlockSchema>[] = [];

  async queryMetadata(request: MetadataRequest) {
    this.queries.push(request);
    if (this.failure) throw this.failure;
    const blocks = this.blocks[Math.min(this.queries.length, this.blocks.length) - 1] ?? [];
    return create(QueryMetadataResponseSchema, {
      blocks: [...blocks],
      ...(this.incompleteness && { incompleteness: this.incompleteness }),
      memoryBytes: this.memoryBytes,
      leftOut: this.leftOut,
    });
  }

  async queryMetadataLabels(request: LabelsRequest) {
    this.labelQueries.push(request);
    if (this.failure) throw this.failure;
    return create(QueryMetadataLabelsResponseSchema, {
      ...(this.incompleteness && { incompleteness: this.incompleteness }),
      leftOut: this.leftOut,
      labelSets: this.labelSets.map((set) => ({
        labels: Object.entries(set).map(([name, value]) => ({ name, value })),
      })),
    });
  }

  async getBlocks() {
    return create(GetBlocksResponseSchema, { blocks: [...(this.blocks.at(-1) ?? [])] });
  }

  async getTenant() {
    if (this.failure) throw this.failure;
    return create(GetTenantResponseSchema, this.tenant);
  }
}

/**
 * A fake query backend that records each request and responds with the result of `handler`.
 * Responses are serialized and parsed again, as they would be over the network.
 */
export class FakeBackend implements BackendClient {
  readonly requests: InvokeRequest[] = [];
  /** Datasets that the backend reports as unreadable. */
  omissions: MessageInitShape<typeof OmissionSchema>[] = [];
  /** The indexes with which each of the next leaves has named its frames. */
  indexes: Record<string, string>[] = [];
  handler: (request: InvokeRequest, signal: AbortSignal) => Report | Promise<Report> = () => ({
    case: undefined,
  });

  async invoke(request: InvokeRequest, signal: AbortSignal) {
    this.requests.push(request);
    const report = await this.handler(request, signal);
    const response = create(InvokeResponseSchema, {
      reports: [{ report }],
      usage: { fetchedBytes: 10n },
      omissions: this.omissions,
      symbolization: { indexes: this.indexes.shift() ?? {} },
    });
    return fromBinary(InvokeResponseSchema, toBinary(InvokeResponseSchema, response));
  }

  get query() {
    return this.requests[0]?.queries?.[0]?.query;
  }
}

/** A manual clock whose wall time starts at {@link NOW_MS}. */
class TestClock extends ManualClock {
  override nowMs(): number {
    return NOW_MS + this.monotonicMs();
  }
}

export interface TestFrontend {
  readonly frontend: QueryFrontend;
  /** Tests that need the findings service add it with `withFindings`, in test/integration. */
  readonly addon?: QueryAddon;
  readonly metastore: FakeMetastore;
  readonly backend: FakeBackend;
  readonly corruptBlocks: CorruptBlocks;
  readonly metrics: MetricRegistry;
  readonly clock: ManualClock;
}

/** A thread needs seconds to load its code, so the frontends of a test file share one. */
const mergeThreads = new Threads({ role: "merge", maxThreads: 1, idleTimeoutMs: 600_000 });
const mergers: Merger[] = [];
afterAll(async () => {
  await Promise.all(mergers.map((merger) => merger[Symbol.asyncDispose]()));
  await mergeThreads[Symbol.asyncDispose]();
});

export function testFrontend(
  limits: Partial<QueryLimits> = {},
  overrides: Partial<QueryFrontendSettings> = {},
): TestFrontend {
  const settings = { ...defaultsOf(queryFrontendSettings), ...overrides };
  const metastore = new FakeMetastore();
  const backend = new FakeBackend();
  const clock = new TestClock();
  const registry = new MetricRegistry();
  const metrics = queryFrontendMetrics(registry);
  const corruptBlocks = new CorruptBlocks({
    metadata: metastore,
    openBucket: () => Promise.reject(new Error("no bucket")),
    clock,
    logger: noopLogger,
  });
  const partialResults = new PartialResults(settings.maxPartialResultsBytes);
  const merger = new Merger(settings, { clock, metrics, partialResults, mergeThreads });
  mergers.push(merger);
  const limitsFor = () => ({ ...noLimits, ...limits });
  const frontend: QueryFrontend = {
    executor: new QueryExecutor(
      { ...settings, blockCostBytes: 1, timeoutMs: settings.queryTimeoutMs },
      {
        metadata: metastore,
        backend,
        merger,
        limitsFor,
        partialResults,
        corruptBlocks,
        clock,
        metrics,
        logger: noopLogger,
      },
    ),
    merger,
    counter: new QueryCounter({ metrics, registry, clock }),
    metadata: metastore,
    limitsFor,
    debugInfoState: async () => ({ state: "missing" }),
    tenantSetting: async () => undefined,
    clock,
    settings,
  };
  return { frontend, metastore, backend, corruptBlocks, metrics: registry, clock };
}

export function callOf(overrides: Partial<QueryCall> = {}): QueryCall {
  return {
    tenants: ["acme"],
    acceptsUtf8LabelNames: true,
    responseForm: { type: "message" },
    signal: new AbortController().signal,
    warnings: new QueryWarnings(),
    ...overrides,
  };
}

/** Creates metadata for a block with a single dataset, in which every section is 10 bytes long. */
export function blockMeta(overrides: MessageInitShape<typeof BlockMetaSchema> = {}): BlockMeta {
  const kinds = [
    SectionKind.SERIES,
    SectionKind.PROFILES,
    SectionKind.NAMES,
    SectionKind.SAMPLES,
    SectionKind.SYMBOLS,
  ];
  const { minTimeMs = BigInt(START_MS), maxTimeMs = BigInt(END_MS) } = overrides;
  return create(BlockMetaSchema, {
    id: "01J2VJQPYDC160REPAD2VN88XN",
    shard: 1,
    level: 1,
    minTimeMs,
    maxTimeMs,
    datasets: [
      {
        minTimeMs,
        maxTimeMs,
        seriesCount: 2,
        rowCount: 3,
        sampleCount: 4n,
        sections: kinds.map((kind) => ({ kind, sizeBytes: 10n })),
      },
    ],
    ...overrides,
  });
}

/** Creates an in-process query API client that makes every call on behalf of the given tenants. */
export function querierClient(
  test: TestFrontend,
  tenants?: readonly string[],
  asyncQueries?: AsyncQueries,
): Client<typeof QuerierService> {
  return clientOf(QuerierService, test, tenants, asyncQueries);
}

/** Creates an in-process client for any of the query services. */
export function clientOf<Service extends DescService>(
  service: Service,
  { frontend, addon }: TestFrontend,
  tenants: readonly string[] = ["acme"],
  asyncQueries?: AsyncQueries,
): Client<Service> {
  const asTenants: Interceptor = (next) => (request) => {
    request.contextValues.set(tenantsKey, tenants);
    return next(request);
  };
  const interceptors = [errorInterceptor(noopLogger), asTenants];
  return createClient(
    service,
    inProcessTransport(queryServices(frontend, asyncQueries, addon), interceptors),
  );
}

type BackendResponse = ReturnType<TestFrontend["backend"]["handler"]>;

/**
 * Creates a frontend that splits every query into two backend requests, so that it has to merge the
 * reports `first` and `second`.
 */
export function frontendOfTwoReads(first: BackendResponse, second: BackendResponse): TestFrontend {
  const test = testFrontend({}, { leafBytes: 1 });
  test.metastore.blocks = [[blockMeta({ id: "A", shard: 1 }), blockMeta({ id: "B", shard: 2 })]];
  test.backend.handler = ({ blocks = [] }) => (blocks[0]?.id === "A" ? first : second);
  return test;
}
