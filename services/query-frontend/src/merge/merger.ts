import type { EncodedTrees } from "@hearth/render/flame-graph";
import type { EncodedAnswer } from "@hearth/render/message";
import { type Clock, deadline, ResponseLimit, type Encoding } from "@hearth/runtime";
import { shareOf } from "@hearth/tenancy";
import { Threads, WorkerPool } from "@hearth/worker-pool";

import { OVERFLOW_WARNING, type QueryContext } from "../answer-warnings.ts";
import { mergeThreads } from "../config.ts";
import { queryError } from "../execute/query-errors.ts";
import type { QueryFrontendMetrics } from "../metrics.ts";
import { analysisParts, type AnalysisTask } from "./analysis-task.ts";
import type * as analysisTasks from "./analysis-worker.ts";
import type { HeatmapOptions } from "./heatmap-answer.ts";
import type { EncodedLabelSets, LabelSetOptions } from "./label-sets-answer.ts";
import { type MergeTask, runMergeTask, taskCost, taskParts } from "./merge-task.ts";
import type * as tasks from "./merge-worker.ts";
import type { PprofOptions, PprofParts } from "./merge-pprof.ts";
import type { RenderDiffParts, RenderParts } from "./render-answers.ts";
import type { TimeSeriesParts } from "./series-answer.ts";
import type { StringsOptions } from "./strings-answer.ts";

export interface MergerSettings {
  /**
   * A task runs on a worker thread if its estimated cost exceeds this threshold. See {@link
   * taskCost}.
   */
  readonly workerMergeBytes: number;
  readonly mergeWorkers: number;
  /** How long a merge on a worker thread may take before it is canceled. */
  readonly queryTimeoutMs: number;
  readonly maxResponseBytes: number;
}

export interface MergerDeps {
  readonly clock: Clock;
  readonly metrics: QueryFrontendMetrics;
}

/** The context of the query whose results are being merged. */
export interface MergeCall extends QueryContext {
  /** The tenants being queried. There is always at least one. */
  readonly tenants: readonly string[];
}

export interface GraphOptions {
  /** The maximum number of nodes to keep, or 0 for no limit. */
  readonly maxNodes: number;
  readonly format: Encoding;
}

/**
 * How many merge tasks may be queued per worker thread. The queue is bounded because each waiting
 * task keeps all of its query's partial results in memory.
 */
const TASKS_WAITING_PER_THREAD = 16;
/**
 * How long an idle thread is kept. Users pause for minutes while they read a profile, and
 * restarting a thread would delay their next query by a second.
 */
const IDLE_TIMEOUT_MS = 15 * 60_000;

/** When a caller cancels, we stop its analysis only if the input is larger than this. */
const CANCELED_ANALYSIS_BYTES = 4 * 2 ** 20;

/**
 * Merges the backends' partial results into a final response. Large merges run on a worker thread.
 * The input buffers may be transferred to that thread, so callers must not use them afterwards.
 */
export class Merger implements AsyncDisposable {
  readonly #deps: MergerDeps;
  readonly #settings: MergerSettings;
  readonly #threads: Threads;
  readonly #pool: WorkerPool<typeof tasks>;
  readonly #analysisPool: WorkerPool<typeof analysisTasks>;

  constructor(settings: MergerSettings, deps: MergerDeps) {
    this.#settings = settings;
    this.#deps = deps;
    // Threads are started lazily, on the first large merge, so a small installation may never start
    // any.
    const maxThreads = mergeThreads(settings);
    this.#threads = new Threads({ maxThreads, idleTimeoutMs: IDLE_TIMEOUT_MS });
    const entry = new URL("merge-worker.ts", import.meta.url);
    const maxQueued = maxThreads * TASKS_WAITING_PER_THREAD;
    this.#pool = new WorkerPool({ endsAbandonedTasks: true, entry, maxQueued }, this.#threads);
    const analysisEntry = new URL("analysis-worker.ts", import.meta.url);
    this.#analysisPool = new WorkerPool(
      { endsAbandonedTasks: true, entry: analysisEntry, maxQueued },
      this.#threads,
    );
  }

  get threads(): Threads {
    return this.#threads;
  }

  /** Merges the trees into an encoded `querier.v1.FlameGraph`. */
  async flameGraph(
    trees: EncodedTrees,
    { maxNodes, format }: GraphOptions,
    call: MergeCall,
  ): Promise<Uint8Array<ArrayBuffer>> {
    return this.#run({ type: "flame-graph", trees, maxNodes, format }, call);
  }

  async tree(trees: EncodedTrees, maxNodes: number, call: MergeCall): Promise<Uint8Array<ArrayBuffer>> {
    return this.#run({ type: "tree", trees, maxNodes }, call);
  }

  /** Converts an encoded `querier.v1.SelectMergeStacktracesResponse` to JSON. */
  async stacktracesJson(response: Uint8Array, call: MergeCall): Promise<Uint8Array<ArrayBuffer>> {
    return this.#run({ type: "stacktraces-json", response }, call);
  }

  /** Compares the left and right trees and returns an encoded `querier.v1.FlameGraphDiff`. */
  async diff(
    { left, right }: { left: EncodedTrees; right: EncodedTrees },
    { maxNodes, format }: GraphOptions,
    call: MergeCall,
  ): Promise<Uint8Array<ArrayBuffer>> {
    return this.#run({ type: "diff", left, right, maxNodes, format }, call);
  }

  async pprof(
    columns: readonly Uint8Array[],
    options: PprofOptions,
    call: MergeCall,
  ): Promise<Uint8Array<ArrayBuffer>> {
    return this.#run({ type: "pprof", columns, options }, call);
  }

  /**
   * Merges the profiles and renders them as a Graphviz graph. The output is empty if there are no
   * samples.
   */
  async dot(
    { columns, options }: PprofParts,
    maxNodes: number,
    call: MergeCall,
  ): Promise<Uint8Array<ArrayBuffer>> {
    return this.#run({ type: "dot", columns, options, maxNodes }, call);
  }

  /** Lists the binaries with unnamed frames as an encoded `ListUnsymbolizedBinariesResponse`. */
  async binaries(columns: readonly Uint8Array[], call: MergeCall): Promise<Uint8Array<ArrayBuffer>> {
    return this.#run({ type: "binaries", columns }, call);
  }

  /** Merges the time series into an encoded `querier.v1.SelectSeriesResponse`. */
  async timeSeries(
    { reports, options }: TimeSeriesParts,
    format: Encoding,
    call: MergeCall,
  ): Promise<Uint8Array<ArrayBuffer>> {
    return this.#run({ type: "time-series", reports, options, format }, call);
  }

  /** Merges the cells into an encoded `querier.v1.SelectHeatmapResponse`. */
  async heatmap(
    reports: readonly Uint8Array[],
    { format, ...options }: HeatmapOptions & { readonly format: Encoding },
    call: MergeCall,
  ): Promise<Uint8Array<ArrayBuffer>> {
    return this.#run({ type: "heatmap", reports, options, format }, call);
  }

  /** Merges the label sets into an encoded `querier.v1.SeriesResponse`. */
  async labelSets(
    reports: EncodedLabelSets,
    { format, ...options }: LabelSetOptions & { readonly format: Encoding },
    call: MergeCall,
  ): Promise<Uint8Array<ArrayBuffer>> {
    return this.#run({ type: "label-sets", reports, options, format }, call);
  }

  /**
   * Deduplicates and sorts `strings`, and returns them as an encoded
   * `types.v1.LabelValuesResponse`.
   */
  async strings(
    strings: readonly string[],
    { format, ...options }: StringsOptions & { readonly format: Encoding },
    call: MergeCall,
  ): Promise<Uint8Array<ArrayBuffer>> {
    return this.#run({ type: "strings", strings, options, format }, call);
  }

  /** Builds the JSON response body for `/pyroscope/render`. */
  async render(parts: RenderParts, call: MergeCall): Promise<Uint8Array<ArrayBuffer>> {
    return this.#run({ type: "render", parts }, call);
  }

  /** Builds the JSON response body for `/pyroscope/render-diff`. */
  async renderDiff(parts: RenderDiffParts, call: MergeCall): Promise<Uint8Array<ArrayBuffer>> {
    return this.#run({ type: "render-diff", parts }, call);
  }

  /**
   * Starts a thread for an upcoming analysis, so that the thread loads its code while the backends
   * are still reading blocks.
   */
  warmUpAnalysis(): void {
    if (this.#threads.count > 0) return;
    // If the thread cannot start, the analysis itself reports the error.
    this.#analysisPool.run("warmUp", undefined, [], new AbortController().signal).catch(() => {});
  }

  /** Builds a response of `hearth.v1.AnalysisService`, always on a worker thread. */
  async analysis(task: AnalysisTask, format: Encoding, call: MergeCall): Promise<Uint8Array<ArrayBuffer>> {
    const { clock, metrics } = this.#deps;
    const parts = analysisParts(task);
    // The UI cancels calls while the user types. Stopping a task means replacing its thread, so it
    // is cheaper to let a small task finish.
    const isLarge = parts.reduce((sum, part) => sum + part.length, 0) > CANCELED_ANALYSIS_BYTES;
    using limit = deadline(this.#settings.queryTimeoutMs, clock, isLarge ? call.signal : undefined);
    const startMs = clock.monotonicMs();
    try {
      return await this.#analysisPool.run(
        "analyze",
        { task, format, maxBytes: this.#settings.maxResponseBytes },
        ownBuffers(parts),
        limit.signal,
        shareOf(call.tenants),
      );
    } catch (error) {
      throw queryError(error, limit.signal);
    } finally {
      metrics.mergeSeconds.observe({ place: "worker" }, (clock.monotonicMs() - startMs) / 1000);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#analysisPool[Symbol.asyncDispose]();
    await this.#pool[Symbol.asyncDispose]();
    await this.#threads[Symbol.asyncDispose]();
  }

  async #run(task: MergeTask, call: MergeCall): Promise<Uint8Array<ArrayBuffer>> {
    const isLarge = taskCost(task) > this.#settings.workerMergeBytes;
    const startMs = this.#deps.clock.monotonicMs();
    const { bytes, isCut } = isLarge
      ? await this.#runInThread(task, taskParts(task), call)
      : runMergeTask(task, new ResponseLimit(this.#settings.maxResponseBytes));
    const seconds = (this.#deps.clock.monotonicMs() - startMs) / 1000;
    this.#deps.metrics.mergeSeconds.observe({ place: isLarge ? "worker" : "main" }, seconds);
    if (isCut) call.warnings.add(OVERFLOW_WARNING);
    return bytes;
  }

  /**
   * Runs a task on a worker thread. If the task times out, the thread is terminated so that the
   * task cannot hold up other queries.
   */
  async #runInThread(
    task: MergeTask,
    parts: readonly Uint8Array[],
    { signal, tenants }: MergeCall,
  ): Promise<EncodedAnswer> {
    using limit = deadline(this.#settings.queryTimeoutMs, this.#deps.clock, signal);
    try {
      const input = { task, maxBytes: this.#settings.maxResponseBytes };
      return await this.#pool.run("merge", input, ownBuffers(parts), limit.signal, shareOf(tenants));
    } catch (error) {
      throw queryError(error, limit.signal);
    }
  }
}

/**
 * Returns the buffers that can be transferred to a worker thread rather than copied. We assume that
 * an array covering more than half of a buffer is that buffer's only user. A smaller array may
 * share its buffer with unrelated data, so it has to be copied.
 */
function ownBuffers(parts: readonly Uint8Array[]): ArrayBuffer[] {
  const own = parts.filter((part) => part.length * 2 > part.buffer.byteLength);
  return [...new Set(own.map(({ buffer }) => buffer as ArrayBuffer))];
}
