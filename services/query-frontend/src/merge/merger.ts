import {
  type applicationIn,
  functionBuffers,
  type largestFunctions,
  type Overview,
  type overviewOf,
} from "@hearth/analysis/queries";
import type { EncodedResponse } from "@hearth/formats/output/message";
import {
  type Clock,
  deadline,
  yieldToEventLoop,
  KeyedSemaphore,
  ResponseLimit,
  sizeOf,
  type Encoding,
} from "@hearth/runtime";
import { fairnessKeyOf } from "@hearth/tenancy";
import type { Round, RoundResult } from "@hearth/tree";
import {
  type InputOf,
  type MemoryNeed,
  type MemoryPool,
  type ModuleTask,
  type PoolTask,
  type TaskModule,
  type TaskThreads,
  Threads,
  WorkerPool,
  type WorkerTask,
} from "@hearth/worker-pool";

import type { QueryFrontendMetrics } from "../metrics.ts";
import type { PartialResults } from "../partial-results.ts";
import { queryError } from "../query-errors.ts";
import { type QueryContext } from "../query-context.ts";
import { analysisBuffers, type AnalysisTask } from "./analysis-task.ts";
import type * as analysisTasks from "./analysis-worker.ts";
import { measureMergeTask, type MergeInput, type MergeTaskName, runMergeTask } from "./merge-tasks.ts";
import type * as tasks from "./merge-worker.ts";
import type * as mergeTasks from "./merge-worker.ts";
import type { Overlap } from "./overlaps/find-overlaps.ts";

export interface MergerSettings {
  /** A task runs on a worker thread if its estimated cost exceeds this threshold. */
  readonly workerMergeBytes: number;
  readonly mergeWorkers: number;
  /** How long a merge on a worker thread may take before it is canceled. */
  readonly queryTimeoutMs: number;
  readonly maxResponseBytes: number;
}

export interface MergerDeps {
  readonly clock: Clock;
  readonly metrics: QueryFrontendMetrics;
  readonly partialResults: PartialResults;
  readonly memory?: MemoryPool | undefined;
  /** The threads of a query backend in the same process, if there is one. */
  readonly queryThreads?: TaskThreads | undefined;
  /** The caller closes these threads. By default, the merger has its own. */
  readonly mergeThreads?: Threads;
}

/** The context of the query whose results are being merged. */
export interface MergeCall extends QueryContext {
  /** The tenants being queried. There is always at least one. */
  readonly tenants: readonly string[];
}

type ModulePool = WorkerPool<Record<string, WorkerTask<unknown, unknown>>>;

/**
 * How many merge tasks may be queued per worker thread. The queue is bounded because each waiting
 * task keeps all of its query's partial results in memory.
 */
const TASKS_WAITING_PER_THREAD = 16;

/**
 * Merges up to this cost run on the query threads of the process, so that most processes never pay
 * for a merge thread. Longer merges would hold up the reads on those threads.
 */
const SHORT_MERGE_BYTES = 16 * 2 ** 20;
/** A longer merge gains little from a warm thread, so its thread is kept only for this long. */
const LONG_MERGE_IDLE_MS = 5_000;

/** After merging for this long, the main thread does its other work before the next merge. */
const TIME_SLICE_MS = 10;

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
  readonly #shortPool: WorkerPool<typeof tasks>;
  readonly #analysisPool: WorkerPool<typeof analysisTasks>;
  readonly #modulePools = new Map<TaskModule, ModulePool>();
  readonly #mainThread = new KeyedSemaphore({ perKey: 1, total: 1 });
  /** The time that merges have taken on the main thread since they last yielded. */
  #sliceMs = 0;

  constructor(settings: MergerSettings, deps: MergerDeps) {
    this.#settings = settings;
    this.#deps = deps;
    // Threads are started lazily, on the first large merge, so a small installation may never start
    // any.
    const maxThreads = settings.mergeWorkers || 1;
    this.#threads = deps.mergeThreads ?? new Threads({ role: "merge", maxThreads, memory: deps.memory });
    const entry = new URL("merge-worker.ts", import.meta.url);
    const maxQueued = maxThreads * TASKS_WAITING_PER_THREAD;
    const idle = deps.queryThreads && { idleTimeoutMs: LONG_MERGE_IDLE_MS };
    this.#pool = new WorkerPool<typeof tasks>(
      { endsAbandonedTasks: true, entry, maxQueued, predict: mergeNeed, ...idle },
      this.#threads,
    );
    this.#shortPool = deps.queryThreads
      ? new WorkerPool<typeof tasks>({ entry, maxQueued, predict: mergeNeed }, deps.queryThreads)
      : this.#pool;
    const analysisEntry = new URL("analysis-worker.ts", import.meta.url);
    this.#analysisPool = new WorkerPool<typeof analysisTasks>(
      { endsAbandonedTasks: true, entry: analysisEntry, maxQueued, predict: mergeNeed },
      this.#threads,
    );
  }

  get threads(): Threads {
    return this.#threads;
  }

  /** Runs one of the tasks in `merge-tasks.ts`, and returns the encoded response. */
  async run<Name extends MergeTaskName>(
    name: Name,
    input: MergeInput<Name>,
    call: MergeCall,
  ): Promise<Uint8Array<ArrayBuffer>> {
    const { buffers, cost } = measureMergeTask(name, input, this.#settings.workerMergeBytes);
    const isLarge = cost > this.#settings.workerMergeBytes;
    const startMs = this.#deps.clock.monotonicMs();
    const { bytes, isClamped, warning } = isLarge
      ? await this.#runInThread({ name, input }, { buffers, cost }, call)
      : await this.#runHere(name, input, call);
    const seconds = (this.#deps.clock.monotonicMs() - startMs) / 1000;
    this.#deps.metrics.mergeSeconds.observe({ place: isLarge ? "worker" : "main" }, seconds);
    if (isClamped) call.warnings.addClamped();
    if (warning) call.warnings.add(warning);
    return bytes;
  }

  /**
   * Starts a thread for an upcoming analysis, so that the thread loads its code while the backends
   * are still reading blocks.
   */
  warmUpAnalysis(module?: TaskModule): void {
    if (this.#threads.count > 0) return;
    const { signal } = new AbortController();
    const started = module
      ? this.#poolOf(module).run("warmUp", undefined, [], signal)
      : this.#analysisPool.run("warmUp", undefined, [], signal);
    // If the thread cannot start, the analysis itself reports the error.
    started.catch(() => {});
  }

  /** Builds a response of `hearth.v1.AnalysisService`, always on a worker thread. */
  analysis(task: AnalysisTask, format: Encoding, call: MergeCall): Promise<Uint8Array<ArrayBuffer>> {
    const buffers = analysisBuffers(task);
    const input = { task, format, maxBytes: this.#settings.maxResponseBytes };
    return this.#runAnalysis("analyze", input, buffers, call);
  }

  /**
   * Merges one round of a query in which the backends send only the heaviest nodes of their trees.
   * Finds out whether those determine the result, or we must ask for another round.
   */
  mergeRound(round: Round, call: MergeCall): Promise<RoundResult> {
    const buffers = round.sides.flat().flatMap(({ tree, bounds }) => [tree, bounds]);
    const pool = sizeOf(buffers) <= SHORT_MERGE_BYTES ? this.#shortPool : this.#pool;
    return this.#analyze(buffers, call, (signal, fairnessKey) =>
      pool.run("round", round, ownBuffers(buffers), signal, fairnessKey),
    );
  }

  /** Guesses from a profile's heavy nodes which code is the application's own. */
  overview(input: Parameters<typeof overviewOf>[0], call: MergeCall): Promise<Overview> {
    return this.#runAnalysis("overview", input, input.frames.flat(), call);
  }

  /** Finds the packages that behave like the application in a service's heavy nodes. */
  application(
    input: Parameters<typeof applicationIn>[0],
    call: MergeCall,
  ): Promise<ReturnType<typeof applicationIn>> {
    return this.#runAnalysis("application", input, input.frames, call);
  }

  /** Chooses the largest functions, for a chart of their cost over time. */
  largest(
    input: Parameters<typeof largestFunctions>[0],
    call: MergeCall,
  ): Promise<ReturnType<typeof largestFunctions>> {
    return this.#runAnalysis("largest", input, functionBuffers(input.data), call);
  }

  /** Matches the programs that an eBPF profiler has recorded with those of other sources. */
  overlaps(reports: Record<"ebpf" | "preferred", Uint8Array[]>, call: MergeCall): Promise<Overlap[]> {
    return this.#runAnalysis("overlaps", reports, [...reports.ebpf, ...reports.preferred], call);
  }

  /** Runs a task of another service, with the limits of our own analyses. */
  runTask(module: TaskModule, task: ModuleTask, call: MergeCall): Promise<unknown> {
    const { name, input, buffers, copiesBuffers } = task;
    return this.#analyze(buffers, call, (signal, fairnessKey) =>
      this.#poolOf(module).run(name, input, copiesBuffers ? [] : ownBuffers(buffers), signal, fairnessKey),
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const pool of this.#modulePools.values()) await pool[Symbol.asyncDispose]();
    await this.#analysisPool[Symbol.asyncDispose]();
    await this.#shortPool[Symbol.asyncDispose]();
    await this.#pool[Symbol.asyncDispose]();
    if (!this.#deps.mergeThreads) await this.#threads[Symbol.asyncDispose]();
  }

  #poolOf(module: TaskModule): ModulePool {
    const { entry, memoryPerByte: perByte, flatTasks } = module;
    const maxQueued = (this.#settings.mergeWorkers || 1) * TASKS_WAITING_PER_THREAD;
    const predict = ({ name }: { name: string }, inputBytes: number) =>
      needOf(inputBytes, perByte[name] ?? DEFAULT_MEMORY_PER_BYTE, flatTasks.includes(name));
    const pool: ModulePool =
      this.#modulePools.get(module) ??
      new WorkerPool({ endsAbandonedTasks: true, entry, maxQueued, predict }, this.#threads);
    this.#modulePools.set(module, pool);
    return pool;
  }

  /** Runs a task of `analysis-worker.ts`, and moves the `buffers` of its input to the thread. */
  #runAnalysis<Name extends keyof typeof analysisTasks>(
    name: Name,
    input: InputOf<(typeof analysisTasks)[Name]>,
    buffers: readonly Uint8Array[],
    call: MergeCall,
  ) {
    return this.#analyze(buffers, call, (signal, fairnessKey) =>
      this.#analysisPool.run(name, input, ownBuffers(buffers), signal, fairnessKey),
    );
  }

  async #analyze<Result>(
    buffers: readonly Uint8Array[],
    call: MergeCall,
    run: (signal: AbortSignal, fairnessKey: ReturnType<typeof fairnessKeyOf>) => Promise<Result>,
  ): Promise<Result> {
    const { clock, metrics, partialResults } = this.#deps;
    const sizeBytes = sizeOf(buffers);
    using _ = partialResults.reserve(fairnessKeyOf(call.tenants), sizeBytes);
    // The UI cancels calls while the user types. Stopping a task means replacing its thread, so it
    // is cheaper to let a small task finish.
    const isLarge = sizeBytes > CANCELED_ANALYSIS_BYTES;
    using limit = deadline(this.#settings.queryTimeoutMs, clock, isLarge ? call.signal : undefined);
    const startMs = clock.monotonicMs();
    try {
      return await run(limit.signal, fairnessKeyOf(call.tenants));
    } catch (error) {
      throw queryError(error, limit.signal);
    } finally {
      metrics.mergeSeconds.observe({ place: "worker" }, (clock.monotonicMs() - startMs) / 1000);
    }
  }

  /**
   * Runs a task on the main thread, which serves tenants round-robin. The results of many queries
   * can arrive in one iteration of the event loop, and their merges would otherwise add up to
   * seconds.
   */
  #runHere<Name extends MergeTaskName>(
    name: Name,
    input: MergeInput<Name>,
    { tenants }: MergeCall,
  ): Promise<EncodedResponse> {
    const { clock } = this.#deps;
    return this.#mainThread.run(fairnessKeyOf(tenants), async () => {
      if (this.#sliceMs >= TIME_SLICE_MS) {
        this.#sliceMs = 0;
        await yieldToEventLoop();
      }
      const startMs = clock.monotonicMs();
      try {
        return runMergeTask(name, input, new ResponseLimit(this.#settings.maxResponseBytes));
      } finally {
        this.#sliceMs += clock.monotonicMs() - startMs;
      }
    });
  }

  /**
   * Runs a task on a worker thread. If a task on a merge thread times out, the thread is terminated
   * so that the task cannot hold up other queries.
   */
  async #runInThread(
    task: { readonly name: MergeTaskName; readonly input: MergeInput<MergeTaskName> },
    { buffers, cost }: ReturnType<typeof measureMergeTask>,
    { signal, tenants }: MergeCall,
  ): Promise<EncodedResponse> {
    using limit = deadline(this.#settings.queryTimeoutMs, this.#deps.clock, signal);
    using _ = this.#deps.partialResults.reserve(fairnessKeyOf(tenants), sizeOf(buffers));
    try {
      const input = { ...task, maxBytes: this.#settings.maxResponseBytes };
      const pool = cost <= SHORT_MERGE_BYTES ? this.#shortPool : this.#pool;
      return await pool.run("merge", input, ownBuffers(buffers), limit.signal, fairnessKeyOf(tenants));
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
function ownBuffers(buffers: readonly Uint8Array[]): ArrayBuffer[] {
  const own = buffers.filter((bytes) => bytes.length * 2 > bytes.buffer.byteLength);
  return [...new Set(own.map(({ buffer }) => buffer as ArrayBuffer))];
}

type Task = PoolTask<typeof mergeTasks> | PoolTask<typeof analysisTasks>;

/**
 * The memory for the objects of a result, per byte of input. `perFlatByte` is for results that are
 * mostly arrays of numbers. There is a maximum, because the number of nodes in a result is limited.
 */
const RESULT_OBJECTS = { perByte: 24, perFlatByte: 8, maxBytes: 24 * 2 ** 20 };
const DEFAULT_MEMORY_PER_BYTE = 12;

/** Predicts the memory of a merge or an analysis from the size of its partial results. */
function mergeNeed(task: Task, inputBytes: number): MemoryNeed {
  return needOf(inputBytes, memoryPerByte(task), task.name === "merge" && task.input.name === "flameGraph");
}

function needOf(inputBytes: number, perByte: number, isFlat: boolean): MemoryNeed {
  const objectBytesPerByte = isFlat ? RESULT_OBJECTS.perFlatByte : RESULT_OBJECTS.perByte;
  const bytes = perByte * inputBytes + Math.min(objectBytesPerByte * inputBytes, RESULT_OBJECTS.maxBytes);
  return { kind: "merge", bytes };
}

/** Tasks that only add up columns take less than those that build further trees from them. */
function memoryPerByte({ name, input }: Task): number {
  if (name === "analyze") return 15;
  if (name === "merge" && (input.name === "flameGraph" || input.name === "strings")) return 5;
  return name === "round" ? 5 : DEFAULT_MEMORY_PER_BYTE;
}
