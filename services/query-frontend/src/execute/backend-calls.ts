import type { MessageInitShape } from "@bufbuild/protobuf";
import { SAMPLING_INTERVALS } from "@hearth/block";
import type { QueryLimits } from "@hearth/limits";
import {
  AllowedOmissions,
  type InvokeRequestSchema,
  type InvokeResponse,
  type QuerySchema,
} from "@hearth/proto/hearth/query/v1";
import type { PlanExplanation } from "@hearth/proto/hearth/v1";
import { childController, type Clock, ResponseLimit, Semaphore, sizeOf } from "@hearth/runtime";
import type { Logger } from "@hearth/telemetry";
import { fairnessKeyOf } from "@hearth/tenancy";
import { joinIndexIds, MIXED_INDEXES } from "@hearth/tenant-store/debug-files";

import type { BackendClient, MetadataClient } from "../clients.ts";
import type { CorruptBlocks } from "../corruption/corrupt-blocks.ts";
import type { QueryFrontendMetrics } from "../metrics.ts";
import type { MemoryReservation, PartialResults } from "../partial-results.ts";
import { sum } from "../plan/choose-sampling-interval.ts";
import { type PlannedLeaf, requestedBlocks } from "../plan/lay-out.ts";
import type { PlanBounds } from "../plan/plan-query.ts";
import type { ReadPlan } from "../plan/plan-within-budget.ts";
import { leafDeletions } from "../plan/planned-blocks.ts";
import { leafTimes } from "../plan/query-scope.ts";
import { withServiceName } from "../query-errors.ts";
import type { QueryContext } from "../query-context.ts";
import type { OverlapDeps } from "./overlaps.ts";

export type Query = NonNullable<MessageInitShape<typeof QuerySchema>["query"]>;

/** Debug information has changed between two reads of a plan, so their stacks don't match. */
export class DebugInfoChanged extends Error {}

/** Some rollups (downsampled copies of blocks) are corrupt or too coarse. Plan without them. */
export class RollupsUnusable extends Error {
  readonly ids: readonly string[];

  constructor(ids: readonly string[]) {
    super(`cannot use rollups: ids=${ids.join()}`);
    this.ids = ids;
  }
}

export interface QueryExecutorSettings extends PlanBounds {
  /** Maximum number of reads that one query runs concurrently. */
  readonly maxConcurrentReads: number;
  /** How long a query may run before it is canceled. */
  readonly timeoutMs: number;
  /** Like `timeoutMs`, for a query that must not be estimated. */
  readonly exactTimeoutMs: number;
  /** Maximum number of queries that one tenant runs concurrently. */
  readonly maxConcurrentQueries: number;
  readonly maxResponseBytes: number;
  readonly maxMetadataBytes: number;
}

/**
 * How many times as large as a response the partial results of a query may be. They are larger
 * because they repeat each other and are not truncated yet.
 */
const PARTIAL_RESULTS_FACTOR = 8;

type ExecutorLimits = Pick<
  QueryLimits,
  | "symbolizerEnabled"
  | "symbolizerMaxUnresolvedLocations"
  | "failOnPartialResponse"
  | "allowEstimates"
  | "timeBudgetMs"
>;

export interface QueryExecutorDeps {
  readonly metadata: MetadataClient;
  readonly backend: BackendClient;
  readonly corruptBlocks: CorruptBlocks;
  readonly merger: OverlapDeps["merger"];
  readonly partialResults: PartialResults;
  readonly limitsFor: (tenants: readonly string[]) => ExecutorLimits;
  readonly clock: Clock;
  readonly metrics: QueryFrontendMetrics;
  readonly logger: Logger;
}

export interface AttemptContext extends QueryContext {
  /** Reserves memory for the query's block metadata for as long as the attempt runs. */
  readonly metadataMemory?: MemoryReservation;
  /** A retry leaves out the blocks whose objects are still missing. */
  readonly isRetry: boolean;
  readonly unusableRollups: readonly string[];
}

/**
 * Sends the leaves of a plan (the parts that one backend call each reads) to the backends for one
 * attempt at a query, and accounts for their responses.
 */
export class BackendCalls {
  /** When tenants were deleted. The metastore reports that together with the blocks. */
  readonly tenantsDeletedMs = new Map<string, bigint>();
  readonly #settings: QueryExecutorSettings;
  readonly #deps: QueryExecutorDeps;
  readonly #context: AttemptContext;

  constructor(settings: QueryExecutorSettings, deps: QueryExecutorDeps, context: AttemptContext) {
    this.#settings = settings;
    this.#deps = deps;
    this.#context = context;
  }

  /** Sends every leaf of the plan to a backend. If one fails, the others are canceled. */
  async read(query: Query, plan: ReadPlan, explanation: PlanExplanation): Promise<InvokeResponse[]> {
    const { signal, warnings, usedIndexes, clientQuery } = this.#context;
    const limit = new ResponseLimit(this.#settings.maxResponseBytes);
    let receivedBytes = 0;
    using reservation = this.#deps.partialResults.reserve(fairnessKeyOf(plan.scope.tenants));
    const slots = new Semaphore(this.#settings.maxConcurrentReads);
    using stop = childController(signal);
    if (clientQuery) clientQuery.progress.readCount += plan.leaves.length;
    const readLeaf = async (leaf: PlannedLeaf): Promise<InvokeResponse> => {
      const invoke = () => this.#deps.backend.invoke(this.#requestOf(query, plan, leaf), stop.signal);
      const response = await slots.run(() => withServiceName("query backend", invoke()), stop.signal);
      if (clientQuery) clientQuery.progress.finishedCount++;
      this.#countRead(plan, response, explanation);
      const sizeBytes = sizeOf(response.reports);
      limit.check((receivedBytes += sizeBytes) / PARTIAL_RESULTS_FACTOR);
      reservation.add(sizeBytes);
      for (const text of response.warnings) warnings.add(text);
      for (const [build, id] of Object.entries(response.symbolization?.indexes ?? {}))
        usedIndexes?.set(build, joinIndexIds(usedIndexes.get(build), id));
      return response;
    };
    try {
      const responses = await Promise.all(plan.leaves.map(readLeaf));
      const fetchedBytes = sum(responses.map(({ usage }) => Number(usage?.fetchedBytes ?? 0n)));
      if (fetchedBytes > 0) this.#deps.metrics.estimationAccuracy.observe(plan.readBytes / fetchedBytes);
      const unusable = responses.flatMap(({ unusableRollups }) => Object.keys(unusableRollups));
      if (unusable.length > 0) throw new RollupsUnusable(unusable);
      return responses;
    } catch (error) {
      stop.abort(error);
      throw error;
    }
  }

  /**
   * Throws `DebugInfoChanged` if two reads symbolized a binary differently. A retry only warns.
   *
   * @param earlier - the ID of the debug index that earlier reads used per binary. It is updated.
   */
  checkSymbolization(responses: readonly InvokeResponse[], earlier: Map<string, string>): void {
    const indexes = responses.flatMap(({ symbolization }) => Object.entries(symbolization?.indexes ?? {}));
    if (
      indexes.some(
        ([build, id]) => earlier.has(build) && joinIndexIds(earlier.get(build), id) === MIXED_INDEXES,
      )
    ) {
      if (!this.#context.isRetry) throw new DebugInfoChanged();
      this.#context.warnings.add(
        'debug information changed during the query, so some frames may be in "other"',
      );
    }
    for (const [build, id] of indexes) earlier.set(build, joinIndexIds(earlier.get(build), id));
  }

  countFetched(tenants: readonly string[], kind: "metastore" | "object_storage", sizeBytes: number): void {
    // Only a limited number of tenants get their own label value in metrics. A query that found
    // nothing may name an invented tenant, which must not use one up.
    if (sizeBytes > 0)
      this.#deps.metrics.fetchedBytes.inc({ tenant: fairnessKeyOf(tenants), kind }, sizeBytes);
  }

  #requestOf(
    query: Query,
    { scope, downsampling, rolledUp = [] }: ReadPlan,
    leaf: PlannedLeaf,
  ): MessageInitShape<typeof InvokeRequestSchema> {
    const symbolizedTenants = scope.tenants.flatMap((tenant) => {
      const { symbolizerEnabled, symbolizerMaxUnresolvedLocations } = this.#deps.limitsFor([tenant]);
      const maxLocations = Math.min(symbolizerMaxUnresolvedLocations, 2 ** 32 - 1);
      const deletedMs = this.tenantsDeletedMs.get(tenant);
      return symbolizerEnabled ? [{ tenant, maxLocations, ...(deletedMs && { deletedMs }) }] : [];
    });
    const blocks = requestedBlocks(leaf);
    const maxSamplingInterval =
      (downsampling?.maxSamplingInterval ?? 0) / SAMPLING_INTERVALS[leaf.refinement ?? 0]!;
    return {
      tenants: [...scope.tenants],
      ...leafTimes(scope, leaf),
      matchers: [...scope.matchers],
      queries: [{ query }],
      blocks: blocks.map(({ meta }) => meta),
      ...(leaf.neighbors && { neighborBlocks: leaf.neighbors.map(({ id }) => id) }),
      ...leafDeletions(blocks),
      allowedOmissions: this.#context.isRetry
        ? AllowedOmissions.CORRUPT_OR_MISSING
        : AllowedOmissions.CORRUPT,
      maxResponseBytes: BigInt(this.#settings.maxResponseBytes),
      symbolizedTenants,
      ...(downsampling && { downsampling: { ...downsampling, maxSamplingInterval, rolledUp } }),
    };
  }

  #countRead(plan: ReadPlan, { usage }: InvokeResponse, explanation: PlanExplanation): void {
    const fetchedBytes = Number(usage?.fetchedBytes ?? 0n);
    this.countFetched(plan.scope.tenants, "object_storage", fetchedBytes);
    explanation.readCount++;
    explanation.fetchedBytes += fetchedBytes;
    // A dry run, which only predicts costs, does not count as reading the datasets.
    if (!explanation.query) return;
    for (const [kind, count] of Object.entries(usage?.datasets ?? {}))
      explanation.datasets[kind] = (explanation.datasets[kind] ?? 0) + count;
  }
}
