import { type MessageInitShape, create } from "@bufbuild/protobuf";
import {
  AllowedOmissions,
  type InvokeResponse,
  type QuerySchema,
  type Report,
  type InvokeRequestSchema,
} from "@hearth/proto/hearth/query/v1";
import { planBlocks, type PlanBounds } from "../plan/plan-query.ts";
import type { QueryLimits } from "@hearth/limits";
import {
  childController,
  ResponseLimit,
  Semaphore,
  sizeOf,
  type Clock,
  type Stepwise,
  TimeSlicer,
} from "@hearth/runtime";
import { type Logger, withSpan } from "@hearth/telemetry";
import { fairnessKeyOf } from "@hearth/tenancy";
import { joinIndexIds, MIXED_INDEXES } from "@hearth/tenant-store/debug-files";
import type { QueryContext } from "../query-warnings.ts";
import type { CorruptBlocks } from "../corruption/corrupt-blocks.ts";
import { type OmittedBlock, omittedBlocks, omissionWarning, omittedServices } from "./omitted-blocks.ts";
import type { QueryFrontendMetrics } from "../metrics.ts";
import { fetchOverlaps, type OverlapDeps } from "./fetch-overlaps.ts";
import { hideOverlaps } from "./hide-overlaps.ts";
import type { BackendClient, MetadataClient } from "../clients.ts";
import { type LabelCache, type LabelQuery, uncacheableLabels } from "./label-cache.ts";
import { joinLabelLists } from "./join-label-lists.ts";
import type { MemoryReservation, PartialResults } from "../partial-results.ts";
import {
  LABEL_SECTIONS,
  leafDeletions,
  mostStacksOf,
  plannedBlocks,
  type PlannedBlock,
} from "../plan/planned-blocks.ts";
import { withServiceName } from "../query-errors.ts";
import { isInScope, leafTimes, outerRange, type QueryScope, wireRange } from "../plan/query-scope.ts";
import { PlanExplanationSchema, type PlanExplanation } from "@hearth/proto/hearth/v1";
import { errorOf, type Estimate } from "@hearth/analysis/estimate";
import { SAMPLING_INTERVALS, type TimeSpan } from "@hearth/block";
import type { Overlap } from "../merge/overlaps/find-overlaps.ts";
import { layOutExact, type PlannedLeaf, rollupWindowOf } from "../plan/lay-out.ts";
import {
  affordableStart,
  type PlannerDeps,
  planWithinBudget,
  type ReadPlan,
} from "../plan/plan-within-budget.ts";
import { sum, wantedSamplesOf } from "../plan/choose-sampling-interval.ts";
import { type MatchedTotals, matchedTotalsOf } from "../matched-totals.ts";

/** Runs queries over a fixed set of blocks. */
export interface PlanReader {
  readonly leafCount: number;
  readonly isEstimate: boolean;
  /** After a read, the total and the sampling interval of each leaf (one backend's share). */
  readonly estimates: readonly LeafEstimate[];
  /** The number of stack traces in the dataset that has the most, or 0 for an estimate. */
  mostStacks(): number;
  /** @param maxSamplingInterval - if above 0, even an exact plan is read as an estimate. */
  read(query: Query, maxSamplingInterval?: number): Promise<Report[]>;
  /** After an estimate with a filter by function, returns the totals that passed the filter. */
  matched(): MatchedTotals | undefined;
  /** Returns a finer plan if the last read matched too few samples and the budget allows one. */
  refined(): Promise<PlanReader | undefined>;
}

export type LeafEstimate = Estimate & Pick<PlannedLeaf, "fromMs" | "beforeMs">;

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

export type Query = NonNullable<MessageInitShape<typeof QuerySchema>["query"]>;

export interface QueryExecutorSettings extends PlanBounds {
  /** Maximum number of reads that one query runs concurrently. */
  readonly maxConcurrentReads: number;
  /** How long a query may run before it is canceled. */
  readonly timeoutMs: number;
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
  /** Counts the metadata of the query for as long as the attempt runs. */
  readonly metadataMemory?: MemoryReservation;
  /** A retry leaves out the blocks whose objects are still missing. */
  readonly isRetry: boolean;
  readonly unusableRollups: readonly string[];
}

/** One attempt to answer a query: it finds the blocks, plans the reads, and calls the backends. */
export class QueryAttempt {
  readonly signal: AbortSignal;
  readonly #settings: QueryExecutorSettings;
  readonly #deps: QueryExecutorDeps;
  readonly #context: AttemptContext;
  /** When tenants were deleted. The metastore reports that together with the blocks. */
  readonly #tenantsDeletedMs = new Map<string, bigint>();

  constructor(settings: QueryExecutorSettings, deps: QueryExecutorDeps, context: AttemptContext) {
    this.signal = context.signal;
    this.#settings = settings;
    this.#deps = deps;
    this.#context = context;
  }

  async planExact(scope: QueryScope): Promise<ReadPlan & { hasEbpf: boolean }> {
    const { blocks, hasEbpf } = await this.#findBlocks(scope);
    return {
      ...(await this.#inTimeSlices(layOutExact(blocks, scope, this.#settings))),
      scope,
      reason: "",
      hasEbpf,
    };
  }

  async affordableStart(scope: QueryScope, budgetMs: number): Promise<number> {
    // Rollups state how many rows their source blocks have, in far less metadata.
    const window = rollupWindowOf({ ...scope, allowedDownsampling: { reads: "totals", hours: true } });
    const { blocks } = await this.#findBlocks(scope, window);
    return this.#inTimeSlices(affordableStart(blocks, scope, budgetMs));
  }

  /** @throws {RollupsUnusable} here or from any read. */
  async openPlan(scope: QueryScope): Promise<PlanReader> {
    const { clientQuery } = this.#context;
    const { allowEstimates } = this.#deps.limitsFor(scope.tenants);
    const mayDownsample =
      clientQuery &&
      !clientQuery.wantsExact &&
      (allowEstimates || scope.allowedDownsampling?.reads === "totals");
    const allowed = mayDownsample ? scope : { ...scope, allowedDownsampling: undefined };
    const explanation = this.#addExplanation();
    const plan = await this.#timed("planningMs", explanation, () =>
      this.#plan(allowed, explanation, this.#preferredFinder(allowed)),
    );
    return this.#readerOf(plan, explanation);
  }

  /** @param matchedShare - the share of the total that passes the filters, if that is known. */
  #readerOf(plan: ReadPlan, explanation: PlanExplanation, matchedShare = 1): PlanReader {
    const { scope } = plan;
    let matched: MatchedTotals | undefined;
    const [earlier, estimates] = [new Map<string, string>(), [] as LeafEstimate[]];
    const read = async (query: Query, unfilteredSamplingInterval = 0): Promise<Report[]> => {
      const maxSamplingInterval = matchedShare * unfilteredSamplingInterval;
      explanation.query ||= query.case!;
      const own =
        maxSamplingInterval > 0
          ? { downsampling: { maxSamplingInterval, minutes: false, hours: false }, ...plan }
          : plan;
      const responses = await this.#timed("readingMs", explanation, () =>
        this.#read(query, own, explanation),
      );
      this.#checkSymbolization(responses, earlier);
      await this.#reportOmissions(omittedBlocks(plan, responses), scope);
      for (const [leaf, { fromMs, beforeMs }] of plan.leaves.entries()) {
        const { total = 0, samplingInterval = 0 } = responses[leaf]!.usage ?? {};
        estimates[leaf] = { fromMs, beforeMs, total, samplingInterval: Math.ceil(samplingInterval) };
      }
      const sums = responses.map(({ usage }) => usage?.matched ?? []);
      matched = await this.#inTimeSlices(matchedTotalsOf(sums, scope.allowedDownsampling?.maxSeries));
      return responses.flatMap(({ reports }) => reports);
    };
    const isEstimate = Boolean(plan.downsampling?.maxSamplingInterval);
    return {
      leafCount: plan.leaves.length,
      isEstimate,
      estimates,
      mostStacks: () => (isEstimate ? 0 : mostStacksOf(plan.leaves)),
      read,
      matched: () => matched,
      refined: async () => matched && this.#refined(plan, joinEstimates(estimates), matched),
    };
  }

  async #refined(
    plan: ReadPlan,
    { samplingInterval, total }: Estimate,
    { smallest }: MatchedTotals,
  ): Promise<PlanReader | undefined> {
    const { allowedDownsampling } = plan.scope;
    if (!allowedDownsampling || smallest >= samplingInterval * wantedSamplesOf(allowedDownsampling))
      return undefined;
    // We refine only once, so use the lower end of the first estimate's margin of error.
    const matched = Math.max(0, smallest - errorOf(smallest, samplingInterval));
    const explanation = create(PlanExplanationSchema);
    const finer = await this.#timed("planningMs", explanation, async () => plan.refine?.(matched) ?? plan);
    explanation.reason = finer.reason;
    const isFiner = (finer.downsampling?.maxSamplingInterval ?? 0) < samplingInterval;
    if (!isFiner) return undefined;
    this.#context.clientQuery?.plans?.push(explanation);
    return this.#readerOf(finer, explanation, matched / (total || 1));
  }

  async labels(scope: QueryScope, query: LabelQuery, labelCache: LabelCache): Promise<string[]> {
    const cache = labelCache.get(query, scope.matchers);
    const { known, unknown } = cache.lookUp((await this.#findBlocks(scope)).blocks);
    if (unknown.length === 0) return joinLabelLists([cache.union(known, [])], this.#deps.clock);
    const plan = await this.#inTimeSlices(planBlocks(unknown, this.#settings));
    const explanation = this.#addExplanation(query.case);
    const reason = (explanation.reason = "Exact, from the blocks whose labels are not cached.");
    const responses = await this.#timed("readingMs", explanation, () =>
      this.#read(query, { ...plan, scope, reason }, explanation),
    );
    const uncached: string[][] = [];
    const fresh = responses.flatMap(({ reports, omissions }, leaf) => {
      const incomplete = new Set(omissions.map(({ block }) => block));
      return reports.flatMap((report) => {
        const strings = uncacheableLabels(report);
        if (strings) uncached.push(strings);
        return strings ? [] : [cache.add(plan.leaves[leaf]?.blocks ?? [], report, incomplete)];
      });
    });
    const omitted = omittedBlocks(plan, responses);
    const services = omittedServices(query, scope.matchers, omitted);
    await this.#reportOmissions(omitted, scope, { isComplete: services !== undefined });
    return joinLabelLists([cache.union(known, fresh), services ?? [], ...uncached], this.#deps.clock);
  }

  /** Adds an entry to the call's explanation. It stays there if the attempt fails. */
  #addExplanation(query = ""): PlanExplanation {
    const explanation = create(PlanExplanationSchema, { query, reason: "Aborted while planning." });
    (this.#context.clientQuery ?? this.#context).plans?.push(explanation);
    return explanation;
  }

  async #plan(
    scope: QueryScope,
    explanation: PlanExplanation,
    findBlocks: PlannerDeps["findBlocks"],
  ): Promise<ReadPlan> {
    const plan = await planWithinBudget(scope, {
      bounds: this.#settings,
      budgetMs: this.#deps.limitsFor(scope.tenants).timeBudgetMs,
      findBlocks,
      inTimeSlices: (steps) => this.#inTimeSlices(steps),
      dryRun: async (draft) => {
        const responses = await this.#read({ case: "dryRun", value: {} }, draft, explanation);
        return responses.flatMap(({ reports, usage, omissions }, leaf) => {
          const more = {
            total: usage?.total ?? 0,
            refinement: draft.leaves[leaf]!.refinement ?? 0,
            hasOmissions: omissions.length > 0,
          };
          return reports.flatMap(({ report }) =>
            report.case === "dryRun" ? [{ ...report.value, ...more }] : [],
          );
        });
      },
    });
    explanation.reason = plan.reason;
    return plan;
  }

  /** Adds the time of a stage to the explanation, and records it as a span. */
  #timed<T>(
    stage: "planningMs" | "readingMs",
    explanation: PlanExplanation,
    work: () => Promise<T>,
  ): Promise<T> {
    const { clock } = this.#deps;
    return withSpan(stage === "planningMs" ? "query.plan" : "query.read", {}, async (span) => {
      const startMs = clock.monotonicMs();
      try {
        return await work();
      } finally {
        explanation[stage] += Math.round(clock.monotonicMs() - startMs);
        span.setAttributes({
          "query.kind": explanation.query,
          "query.reason": explanation.reason,
          "query.fetched_bytes": explanation.fetchedBytes,
        });
        for (const [kind, count] of Object.entries(explanation.datasets))
          span.setAttribute(`query.datasets.${kind}`, count);
      }
    });
  }

  /** Fetches the metadata of blocks that may hold matching profiles. */
  async #findBlocks(
    scope: QueryScope,
    window?: TimeSpan,
  ): Promise<{ blocks: readonly PlannedBlock[]; hasEbpf: boolean }> {
    const { tenants, matchers, sections } = scope;
    const { signal, warnings, metadataMemory, unusableRollups } = this.#context;
    const request = {
      tenants: [...tenants],
      ...wireRange(outerRange(scope)),
      matchers: [...matchers],
      ...(window && { rollups: { ...wireRange(window), except: [...unusableRollups] } }),
      maxMemoryBytes: BigInt(this.#settings.maxMetadataBytes),
    };
    const response = await withServiceName("metastore", this.#deps.metadata.queryMetadata(request, signal));
    metadataMemory?.add(Number(response.memoryBytes));
    if (response.newBlocksWait) warnings.addUnregistered(this.#deps.limitsFor(tenants));
    for (const [tenant, ms] of Object.entries(response.tenantsDeletedMs))
      this.#tenantsDeletedMs.set(tenant, ms);
    const found = await this.#inTimeSlices(plannedBlocks(response, sections));
    this.#countFetched(tenants, "metastore", response.packedBlocks.length);
    return { blocks: found.filter((block) => isInScope(block, scope)), hasEbpf: response.hasEbpf };
  }

  /** A query for a whole tenant can have too many blocks to handle without a pause. */
  #inTimeSlices<Result>(steps: Stepwise<Result>): Promise<Result> {
    return new TimeSlicer(this.#deps.clock).finish(steps, this.signal);
  }

  /** Returns a function that finds blocks, and hides their duplicate eBPF profiles if asked to. */
  #preferredFinder(whole: QueryScope): PlannerDeps["findBlocks"] {
    const { sources } = this.#context;
    const known = sources?.overlaps ?? new Map<string, Overlap[]>();
    const findAll: PlannerDeps["findBlocks"] = async (own, window) =>
      (await this.#findBlocks(own, window)).blocks;
    const deps: OverlapDeps = {
      merger: this.#deps.merger,
      findBlocks: (own) => findAll(own, rollupWindowOf(own)),
      read: async (own, query) => {
        const explanation = this.#addExplanation("overlaps");
        const plan = await this.#timed("planningMs", explanation, () =>
          this.#plan(own, explanation, findAll),
        );
        const responses = await this.#timed("readingMs", explanation, () =>
          this.#read(query, plan, explanation),
        );
        return responses.flatMap(({ reports }) => reports);
      },
    };
    return async (scope, window) => {
      const found = await this.#findBlocks(scope, window);
      let { blocks } = found;
      // Label queries sum nothing, and must list every series that can be selected.
      if (!sources || scope.sections === LABEL_SECTIONS || !found.hasEbpf) return blocks;
      for (const tenant of scope.tenants) {
        const overlaps =
          known.get(tenant) ?? (await fetchOverlaps({ ...whole, tenants: [tenant] }, this.#context, deps));
        known.set(tenant, overlaps);
        blocks = await this.#inTimeSlices(hideOverlaps(blocks, { tenant, overlaps }, sources));
      }
      return blocks;
    };
  }

  /** @param earlier - the indexes of debug files that earlier reads have used. It is updated. */
  #checkSymbolization(responses: readonly InvokeResponse[], earlier: Map<string, string>): void {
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

  /** Sends every leaf of the plan to a backend. If one fails, the others are canceled. */
  async #read(query: Query, plan: ReadPlan, explanation: PlanExplanation): Promise<InvokeResponse[]> {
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

  #requestOf(
    query: Query,
    { scope, downsampling, rolledUp = [] }: ReadPlan,
    leaf: PlannedLeaf,
  ): MessageInitShape<typeof InvokeRequestSchema> {
    const symbolizedTenants = scope.tenants.flatMap((tenant) => {
      const { symbolizerEnabled, symbolizerMaxUnresolvedLocations } = this.#deps.limitsFor([tenant]);
      const maxLocations = Math.min(symbolizerMaxUnresolvedLocations, 2 ** 32 - 1);
      const deletedMs = this.#tenantsDeletedMs.get(tenant);
      return symbolizerEnabled ? [{ tenant, maxLocations, ...(deletedMs && { deletedMs }) }] : [];
    });
    const maxSamplingInterval =
      (downsampling?.maxSamplingInterval ?? 0) / SAMPLING_INTERVALS[leaf.refinement ?? 0]!;
    return {
      tenants: [...scope.tenants],
      ...leafTimes(scope, leaf),
      matchers: [...scope.matchers],
      queries: [{ query }],
      blocks: leaf.blocks.map(({ meta }) => meta),
      ...leafDeletions(leaf.blocks),
      allowedOmissions: this.#context.isRetry
        ? AllowedOmissions.CORRUPT_OR_MISSING
        : AllowedOmissions.CORRUPT,
      maxResponseBytes: BigInt(this.#settings.maxResponseBytes),
      symbolizedTenants,
      ...(downsampling && { downsampling: { ...downsampling, maxSamplingInterval, rolledUp } }),
    };
  }

  /**
   * Records the blocks that the query had to omit, so that the operator can investigate. Also warns
   * the caller, unless the result is complete even without those blocks.
   */
  async #reportOmissions(
    blocks: readonly OmittedBlock[],
    scope: QueryScope,

    { isComplete } = { isComplete: false },
  ): Promise<void> {
    if (blocks.length === 0) return;
    await Promise.all(blocks.map((block) => this.#deps.corruptBlocks.note(block, this.signal)));
    if (isComplete) return;
    this.#deps.metrics.incompleteQueries.inc();
    this.#context.warnings.addUnreadable(omissionWarning(blocks), this.#deps.limitsFor(scope.tenants));
  }

  #countRead(plan: ReadPlan, { usage }: InvokeResponse, explanation: PlanExplanation): void {
    const fetchedBytes = Number(usage?.fetchedBytes ?? 0n);
    this.#countFetched(plan.scope.tenants, "object_storage", fetchedBytes);
    explanation.readCount++;
    explanation.fetchedBytes += fetchedBytes;
    // A dry run, which only predicts costs, does not count as reading the datasets.
    if (!explanation.query) return;
    for (const [kind, count] of Object.entries(usage?.datasets ?? {}))
      explanation.datasets[kind] = (explanation.datasets[kind] ?? 0) + count;
  }

  #countFetched(tenants: readonly string[], kind: "metastore" | "object_storage", sizeBytes: number): void {
    // Only a limited number of tenants get their own label value in metrics. A query that found
    // nothing may name an invented tenant, which must not use one up.
    if (sizeBytes > 0)
      this.#deps.metrics.fetchedBytes.inc({ tenant: fairnessKeyOf(tenants), kind }, sizeBytes);
  }
}

/**
 * Returns the estimate for a sum of partial results. No retained sample stands for more than the
 * largest of their sampling intervals, so that one bounds the error of the sum. It is 0 if they are
 * all exact.
 */
export function joinEstimates(parts: readonly Estimate[]): Estimate {
  return {
    samplingInterval: Math.max(0, ...parts.map(({ samplingInterval }) => samplingInterval)),
    total: sum(parts.map(({ total }) => total)),
  };
}
