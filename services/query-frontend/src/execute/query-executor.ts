import type { MessageInitShape } from "@bufbuild/protobuf";

import { DataLossError, UnavailableError } from "@hearth/errors";
import type { LabelSet } from "@hearth/proto/hearth/metastore/v1";
import {
  AllowedOmissions,
  type InvokeResponse,
  type QuerySchema,
  type Report,
} from "@hearth/proto/hearth/query/v1";
import {
  planBlocks,
  planQuery,
  type PlanBounds,
  type QueryLeaf,
  type QueryPlan,
} from "../plan/plan-query.ts";
import type { QueryLimits } from "@hearth/limits";
import {
  OwnerSemaphore,
  childController,
  deadline,
  ResponseLimit,
  Semaphore,
  sizeOf,
  type Clock,
  type Stepwise,
  Turns,
} from "@hearth/runtime";
import type { Logger } from "@hearth/telemetry";
import { shareOf } from "@hearth/tenancy";
import { joinIndexIds, MIXED_INDEXES } from "@hearth/tenant-store/debug-files";

import { type AnswerWarnings, UNREGISTERED_WARNING, type QueryContext } from "../answer-warnings.ts";
import type { DamagedBlocks } from "../damage/damaged-blocks.ts";
import { type OmittedBlock, omittedBlocks, omissionWarning, omittedServices } from "./omitted-blocks.ts";
import type { QueryFrontendMetrics } from "../metrics.ts";

import { fetchOverlaps, type OverlapDeps } from "./fetch-overlaps.ts";
import { hideOverlaps } from "./hide-overlaps.ts";
import type { BackendClient, MetadataClient } from "../clients.ts";
import { LabelCache, type LabelQuery, uncacheableLabels } from "./label-cache.ts";
import { joinLabelLists } from "./join-label-lists.ts";
import { type HeldResults, PartialResults } from "./partial-results.ts";
import {
  LABEL_SECTIONS,
  leafDeletions,
  mostStacksOf,
  plannedBlocks,
  type PlannedBlock,
} from "./planned-blocks.ts";
import { selectsWholeTypes, withSummaries } from "./planned-summaries.ts";
import { withServiceName, isMissingObject, queryError } from "./query-errors.ts";
import { QueryProgress } from "./query-progress.ts";
import { boundsOf, isInScope, leafRange, outerRange, type QueryScope, wireRange } from "./query-scope.ts";
import { RunningQueries } from "./running-queries.ts";
import { spreadOrder } from "./time-estimate.ts";

/** Runs queries over a fixed set of blocks. */
export interface PlanReader {
  readonly leafCount: number;
  /** The number of stack traces in the dataset that has the most. */
  mostStacks(): number;
  read(query: Query): Promise<Report[]>;
}

const NO_PLAN: PlanReader = { leafCount: 0, mostStacks: () => 0, read: async () => [] };

/** Debug information has changed between two reads of a plan, so their stacks don't match. */
class FramesRenamed extends Error {}

export type Query = NonNullable<MessageInitShape<typeof QuerySchema>["query"]>;

/** Makes a query that depends on the plan, for example to divide a limit among the leaves. */
type QueryOfPlan = (leafCount: number) => Query;

export interface QueryExecutorSettings extends PlanBounds {
  /** Maximum number of reads that one query runs concurrently. */
  readonly maxConcurrentReads: number;
  /** How long a query may run before it is canceled. */
  readonly timeoutMs: number;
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
  "symbolizerEnabled" | "symbolizerMaxUnresolvedLocations" | "failIncompleteAnswers"
>;

export interface QueryExecutorDeps {
  readonly metadata: MetadataClient;
  readonly backend: BackendClient;
  readonly damagedBlocks: DamagedBlocks;
  readonly merger: OverlapDeps["merger"];
  readonly partialResults: PartialResults;
  readonly limitsFor: (tenants: readonly string[]) => ExecutorLimits;
  readonly clock: Clock;
  readonly metrics: QueryFrontendMetrics;
  readonly logger: Logger;
}

/** Counts the metadata of a query for as long as the query runs. */
interface Planning extends QueryContext {
  readonly heldMetadata?: HeldResults;
  readonly tenantsDeletedMs?: Map<string, bigint>;
}

/** One attempt to answer a query. */
interface Attempt extends Planning {
  readonly allowedOmissions: AllowedOmissions;
  readonly progress: QueryProgress;
  /** When tenants were deleted. The metastore reports that together with the blocks. */
  readonly tenantsDeletedMs: Map<string, bigint>;
}

/**
 * Executes a query by finding the blocks to read, dividing them among the query backends and
 * collecting the backends' reports.
 */
export class QueryExecutor {
  readonly #deps: QueryExecutorDeps;
  readonly #settings: QueryExecutorSettings;
  /** A list from the index can take tens of megabytes until it is encoded, so few run at a time. */
  readonly indexLists: OwnerSemaphore = new OwnerSemaphore({ perOwner: 1, total: 4 });
  readonly #labelCache = new LabelCache();
  readonly #running: RunningQueries;
  readonly #metadata: PartialResults;

  constructor(settings: QueryExecutorSettings, deps: QueryExecutorDeps) {
    this.#settings = settings;
    this.#running = new RunningQueries(settings.maxConcurrentQueries);
    this.#metadata = new PartialResults(settings.maxMetadataBytes, {
      name: "lists of blocks",
      setting: "-query-frontend.max-metadata-size",
    });
    this.#deps = deps;
  }

  /**
   * Runs a query and returns one report per leaf, for the caller to merge.
   *
   * If a block's object is missing, compaction has probably replaced the block, so we retry the
   * query once with fresh metadata. If the object is still missing on the retry, its data is left
   * out of the result. Damaged data is left out without retrying the query. In both cases, we warn
   * the caller and record the block for the operator.
   */
  async run(scope: QueryScope, query: Query | QueryOfPlan, context: QueryContext): Promise<Report[]> {
    return this.withPlans([scope], { ...context, tenants: scope.tenants }, ([plan]) =>
      plan!.read(typeof query === "function" ? query(plan!.leafCount) : query),
    );
  }

  /**
   * Like {@link run}, for work that takes several reads. All reads of a scope see the same
   * profiles, whatever is pushed or compacted meanwhile. They share one time limit, and a retry
   * repeats all.
   *
   * @param scopes - a scope that is undefined has no blocks.
   */
  async withPlans<T>(
    scopes: readonly (QueryScope | undefined)[],
    context: QueryContext & Pick<QueryScope, "tenants">,
    work: (plans: PlanReader[], signal: AbortSignal) => Promise<T>,
  ): Promise<T> {
    const run = async (outer: Attempt): Promise<T> => {
      using stop = childController(outer.signal);
      const attempt = { ...outer, signal: stop.signal };
      try {
        const plans = scopes.map(async (scope) => (scope ? this.#openPlan(scope, attempt) : NO_PLAN));
        return await work(await Promise.all(plans), stop.signal);
      } catch (error) {
        stop.abort(error);
        throw error;
      }
    };
    return this.#running.run(context.tenants, () => this.#withReplanning(context.tenants, context, run));
  }

  /**
   * Runs a query for label names or label values. The result may contain duplicates. Results are
   * cached per block, so a repeated query only reads the blocks that are not in the cache.
   * Unreadable data is handled as in {@link run}.
   */
  async labels(scope: QueryScope, query: LabelQuery, context: QueryContext): Promise<string[]> {
    return this.#running.run(scope.tenants, () =>
      this.#withReplanning(scope.tenants, context, (attempt) => this.#attemptLabels(scope, query, attempt)),
    );
  }

  /** Returns the plan that {@link run} would execute, without reading any blocks. */
  async plan(scope: QueryScope, context: Planning): Promise<QueryPlan<PlannedBlock> & { hasEbpf: boolean }> {
    const { blocks, hasEbpf } = await this.#findBlocks(scope, context);
    return { ...(await this.#planReads(blocks, scope, context)), hasEbpf };
  }

  async #planReads(
    blocks: readonly PlannedBlock[],
    scope: QueryScope,
    context: Planning,
  ): Promise<QueryPlan<PlannedBlock>> {
    const plan = await this.#inTurns(planQuery(blocks, boundsOf(scope, this.#settings)), context.signal);
    // Blocks can extend beyond the query's time range, so splitting them by time can produce leaves
    // that are entirely outside the range. Drop those leaves.
    const leaves = plan.leaves.filter((leaf) => {
      const { startTimeMs, endTimeMs } = leafRange(scope, leaf);
      return startTimeMs <= endTimeMs;
    });
    return { ...plan, leaves };
  }

  /**
   * Asks the metastore for the distinct label sets of the datasets that may hold matching profiles.
   * No blocks are read.
   *
   * @returns undefined if a deletion may have removed all matching rows from a dataset. The
   *   metadata is then unreliable, and the caller must read the blocks instead.
   */
  async datasetLabels(
    scope: QueryScope,
    labelNames: readonly string[],
    { signal, warnings }: QueryContext,
  ): Promise<LabelSet[] | undefined> {
    using limit = deadline(this.#settings.timeoutMs, this.#deps.clock, signal);
    const request = {
      tenants: [...scope.tenants],
      ...wireRange(scope.range),
      matchers: [...scope.matchers],
      labelNames: [...labelNames],
    };
    try {
      const answer = await withServiceName(
        "metastore",
        this.#deps.metadata.queryMetadataLabels(request, limit.signal),
      );
      if (answer.newBlocksWait) this.#reportIncomplete(UNREGISTERED_WARNING, scope, warnings);
      return answer.mayBeDeleted ? undefined : answer.labelSets;
    } catch (error) {
      throw queryError(error, limit.signal);
    }
  }

  async #withReplanning<T>(
    tenants: readonly string[],
    { signal, warnings, usedIndexes, sources }: QueryContext,
    attempt: (attempt: Attempt) => Promise<T>,
  ): Promise<T> {
    using limit = deadline(this.#settings.timeoutMs, this.#deps.clock, signal);
    const progress = new QueryProgress(this.#settings.timeoutMs, this.#deps.clock);
    const context = {
      signal: limit.signal,
      warnings,
      usedIndexes,
      sources,
      progress,
      tenantsDeletedMs: new Map<string, bigint>(),
    };
    try {
      using heldMetadata = this.#metadata.hold(shareOf(tenants));
      return await attempt({ ...context, heldMetadata, allowedOmissions: AllowedOmissions.DAMAGED });
    } catch (error) {
      if (isMissingObject(error))
        this.#deps.logger.info("an object has vanished; planning the query again", { error });
      else if (!(error instanceof FramesRenamed)) throw progress.explain(queryError(error, limit.signal));
    }
    try {
      using heldMetadata = this.#metadata.hold(shareOf(tenants));
      return await attempt({
        ...context,
        heldMetadata,
        allowedOmissions: AllowedOmissions.DAMAGED_OR_MISSING,
      });
    } catch (error) {
      throw progress.explain(queryError(error, limit.signal));
    }
  }

  /** Fetches the metadata of blocks that may hold matching profiles. */
  async #findBlocks(
    scope: QueryScope,
    { signal, warnings, heldMetadata, tenantsDeletedMs }: Planning,
  ): Promise<{ blocks: readonly PlannedBlock[]; hasEbpf: boolean }> {
    const { tenants, matchers, sections } = scope;
    const daySummaries = scope.summaries && selectsWholeTypes(matchers) && { daySummaries: true };
    const request = {
      tenants: [...tenants],
      ...wireRange(outerRange(scope)),
      matchers: [...matchers],
      ...daySummaries,
      maxMemoryBytes: BigInt(this.#settings.maxMetadataBytes),
    };
    const response = await withServiceName("metastore", this.#deps.metadata.queryMetadata(request, signal));
    heldMetadata?.add(Number(response.memoryBytes));
    if (response.newBlocksWait) this.#reportIncomplete(UNREGISTERED_WARNING, scope, warnings);
    for (const [tenant, ms] of Object.entries(response.tenantsDeletedMs)) tenantsDeletedMs?.set(tenant, ms);
    const found = await this.#inTurns(plannedBlocks(response, sections), signal);
    const blocks = found.filter((block) => isInScope(block, scope));
    const metadataBytes = found.reduce((sum, { metaSizeBytes }) => sum + metaSizeBytes, 0);
    this.#countFetched(tenants, "metastore", metadataBytes);
    const { hasEbpf } = response;
    return {
      blocks: daySummaries ? await this.#inTurns(withSummaries(blocks, scope), signal) : blocks,
      hasEbpf,
    };
  }

  /** A query for a whole tenant can have too many blocks to handle without a pause. */
  #inTurns<Result>(steps: Stepwise<Result>, signal: AbortSignal): Promise<Result> {
    return new Turns(this.#deps.clock).finish(steps, signal);
  }

  /** Like `#findBlocks`, but hides repeated eBPF profiles if the caller prefers other sources. */
  async #findPreferred(scope: QueryScope, attempt: Attempt): Promise<readonly PlannedBlock[]> {
    const { sources, signal } = attempt;
    const found = await this.#findBlocks(scope, attempt);
    let { blocks } = found;
    // Lists of series count nothing, and must show what can be selected.
    if (!sources || scope.sections === LABEL_SECTIONS || !found.hasEbpf) return blocks;
    for (const tenant of scope.tenants) {
      const overlaps = await fetchOverlaps({ ...scope, tenants: [tenant] }, attempt, {
        merger: this.#deps.merger,
        read: async (own, query) => {
          const responses = await this.#read(own, query, await this.plan(own, attempt), attempt);
          return responses.flatMap(({ reports }) => reports);
        },
      });
      blocks = await this.#inTurns(hideOverlaps(blocks, { tenant, overlaps }, sources), signal);
    }
    return blocks;
  }

  async #openPlan(scope: QueryScope, attempt: Attempt): Promise<PlanReader> {
    const plan = await this.#planReads(await this.#findPreferred(scope, attempt), scope, attempt);
    const earlier = new Map<string, string>();
    const read = async (query: Query): Promise<Report[]> => {
      const responses = await this.#read(scope, query, plan, attempt);
      const indexes = responses.flatMap(({ naming }) => Object.entries(naming?.indexes ?? {}));
      if (
        indexes.some(
          ([build, id]) => earlier.has(build) && joinIndexIds(earlier.get(build), id) === MIXED_INDEXES,
        )
      ) {
        if (attempt.allowedOmissions === AllowedOmissions.DAMAGED) throw new FramesRenamed();
        attempt.warnings.add('debug information changed during the query, so some frames may be in "other"');
      }
      for (const [build, id] of indexes) earlier.set(build, joinIndexIds(earlier.get(build), id));
      await this.#reportOmissions(omittedBlocks(plan, responses), scope, attempt);
      return responses.flatMap(({ reports }) => reports);
    };
    return { leafCount: plan.leaves.length, mostStacks: () => mostStacksOf(plan.leaves), read };
  }

  async #attemptLabels(scope: QueryScope, query: LabelQuery, attempt: Attempt): Promise<string[]> {
    const cache = this.#labelCache.get(query, scope.matchers);
    const { known, unknown } = cache.lookUp((await this.#findBlocks(scope, attempt)).blocks);
    if (unknown.length === 0) return joinLabelLists([cache.union(known, [])], this.#deps.clock);
    const plan = await this.#inTurns(planBlocks(unknown, this.#settings), attempt.signal);
    const responses = await this.#read(scope, query, plan, attempt);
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
    await this.#reportOmissions(omitted, scope, attempt, { isComplete: services !== undefined });
    return joinLabelLists([cache.union(known, fresh), services ?? [], ...uncached], this.#deps.clock);
  }

  /**
   * Sends every leaf in the plan to a backend and records how many bytes were fetched. If one leaf
   * fails, or the rest cannot finish in time, they are canceled.
   */
  async #read(
    scope: QueryScope,
    query: Query,
    plan: QueryPlan<PlannedBlock>,
    { signal, warnings, usedIndexes, allowedOmissions, progress, tenantsDeletedMs }: Attempt,
  ): Promise<InvokeResponse[]> {
    const { maxResponseBytes } = this.#settings;
    const limit = new ResponseLimit(maxResponseBytes);
    let receivedBytes = 0;
    using held = this.#deps.partialResults.hold(shareOf(scope.tenants));
    const slots = new Semaphore(this.#settings.maxConcurrentReads);
    using stop = childController(signal);
    const symbolizedTenants = scope.tenants.flatMap((tenant) => {
      const { symbolizerEnabled, symbolizerMaxUnresolvedLocations } = this.#deps.limitsFor([tenant]);
      const maxLocations = Math.min(symbolizerMaxUnresolvedLocations, 2 ** 32 - 1);
      const deletedMs = tenantsDeletedMs.get(tenant);
      return symbolizerEnabled ? [{ tenant, maxLocations, ...(deletedMs && { deletedMs }) }] : [];
    });
    const readLeaf = (leaf: QueryLeaf<PlannedBlock>): Promise<InvokeResponse> =>
      withServiceName(
        "query backend",
        this.#deps.backend.invoke(
          {
            tenants: [...scope.tenants],
            ...leafRange(scope, leaf),
            matchers: [...scope.matchers],
            queries: [{ query }],
            blocks: leaf.blocks.map(({ meta }) => meta),
            ...leafDeletions(leaf.blocks),
            allowedOmissions,
            maxResponseBytes: BigInt(maxResponseBytes),
            symbolizedTenants,
          },
          stop.signal,
        ),
      );
    const noteFinished = progress.beginRead(plan, scope.range);
    const responses: InvokeResponse[] = [];
    try {
      await Promise.all(
        spreadOrder(plan.leaves.length).map(async (leaf) => {
          const response = await slots.run(() => readLeaf(plan.leaves[leaf]!), stop.signal);
          noteFinished(response.runMs);
          const sizeBytes = sizeOf(response.reports);
          limit.check((receivedBytes += sizeBytes) / PARTIAL_RESULTS_FACTOR);
          held.add(sizeBytes);
          for (const text of response.warnings) warnings.add(text);
          for (const [build, id] of Object.entries(response.naming?.indexes ?? {}))
            usedIndexes?.set(build, joinIndexIds(usedIndexes.get(build), id));
          responses[leaf] = response;
        }),
      );
      this.#countRead(scope.tenants, plan, responses);
      return responses;
    } catch (error) {
      stop.abort(error);
      throw error;
    }
  }

  /**
   * Records the blocks that the query had to omit, so that the operator can investigate. Also warns
   * the caller, unless the result is complete even without those blocks.
   */
  async #reportOmissions(
    blocks: readonly OmittedBlock[],
    scope: QueryScope,
    { signal, warnings }: QueryContext,
    { isComplete } = { isComplete: false },
  ): Promise<void> {
    if (blocks.length === 0) return;
    await Promise.all(blocks.map((block) => this.#deps.damagedBlocks.note(block, signal)));
    if (isComplete) return;
    this.#deps.metrics.incompleteQueries.inc();
    this.#reportIncomplete(omissionWarning(blocks), scope, warnings);
  }

  /** Warns that profiles are missing, or fails if a tenant's clients cannot show warnings. */
  #reportIncomplete(text: string, { tenants }: QueryScope, warnings: AnswerWarnings): void {
    if (!this.#deps.limitsFor(tenants).failIncompleteAnswers) return warnings.add(text);
    const message = `${text} (this is an error because of -querier.fail-incomplete-answers)`;
    throw text === UNREGISTERED_WARNING ? new UnavailableError(message) : new DataLossError(message);
  }

  #countRead(
    tenants: readonly string[],
    plan: QueryPlan<PlannedBlock>,
    responses: readonly InvokeResponse[],
  ): void {
    const fetchedBytes = responses.reduce((sum, { usage }) => sum + Number(usage?.fetchedBytes ?? 0n), 0);
    this.#countFetched(tenants, "object_storage", fetchedBytes);
    if (fetchedBytes > 0) this.#deps.metrics.estimationAccuracy.observe(plan.readBytes / fetchedBytes);
  }

  #countFetched(tenants: readonly string[], kind: "metastore" | "object_storage", sizeBytes: number): void {
    // A query that found nothing may name an invented tenant, which must not take a label value.
    if (sizeBytes > 0) this.#deps.metrics.fetchedBytes.inc({ tenant: shareOf(tenants), kind }, sizeBytes);
  }
}
