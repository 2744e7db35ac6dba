import { create, fromBinary, toBinary } from "@bufbuild/protobuf";
import { shareBucket, type BucketSource } from "@hearth/object-store";
import {
  InvokeRequestSchema,
  InvokeResponseSchema,
  type InvokeRequest,
  type InvokeResponse,
} from "@hearth/proto/hearth/query/v1";
import {
  childController,
  type Clock,
  KeyedSemaphore,
  releaseBuffer,
  TaskGroup,
  throwIfAborted,
} from "@hearth/runtime";
import type { Logger } from "@hearth/telemetry";
import { fairnessKeyOf } from "@hearth/tenancy";
import {
  IDLE_TIMEOUT_MS,
  type MemoryPool,
  SMALL_TASK_BYTES,
  StatefulThreads,
  type TaskThreads,
  type ThreadCall,
  type ThreadSetup,
} from "@hearth/worker-pool";
import { DEFAULT_WORKING_BYTES } from "../leaf/stacks/memory-limits.ts";
import { SWEEP_INTERVAL_MS } from "../leaf/fetch/section-cache.ts";
import { BlockSender } from "./block-exchange.ts";
import { CacheBudget, METADATA_SHARE } from "./thread-caches.ts";
import { leafNeed } from "./leaf-need.ts";
import type { LeafCall, LeafReply, PoolCall, QueryWorkerSettings, WorkerCall } from "./messages.ts";
import { joinResponses, type LeafWork, threadShareOf, readsStacks, worksOf } from "./split-leaf.ts";
import { type Assignment, ThreadLoads } from "./thread-loads.ts";

export interface QueryWorkersSettings {
  readonly bucket: BucketSource;
  /** The memory for the caches of all threads together. */
  readonly cacheBytes: number;
  /** The memory for the running queries of each thread. */
  readonly workingBytes?: number;
  readonly resolveTimeoutMs: number;
  /** The maximum number of worker threads. Must be at least 1. */
  readonly threads: number;
  /** How much waiting work justifies another thread. See `ThreadLoads` for the default. */
  readonly startCostBytes?: number;
}

/** A `WorkerCall` that still has all block metadata, including what its thread already knows. */
type Request = UnpackedLeaf | { readonly type: "sweep" } | PoolCall;

interface UnpackedLeaf extends Pick<LeafCall, "type" | "isSmall"> {
  readonly leaf: InvokeRequest;
}

/**
 * Executes leaves (this backend's shares of queries) on worker threads, which start when there is
 * enough work for them. The threads also run short tasks of other services in the process.
 */
export class QueryWorkers implements TaskThreads, AsyncDisposable {
  readonly maxThreads: number;
  readonly #threads: StatefulThreads<Request, unknown>;
  readonly #loads: ThreadLoads;
  readonly #budget: CacheBudget;
  readonly #tasks: TaskGroup;
  readonly #workingBytes: number;
  /**
   * The size of each thread's table of stack traces, which its queries share, as of its latest
   * reply. We need it to estimate the memory for the thread's next leaf.
   */
  readonly #sharedStackCounts = new Map<number, number>();
  /**
   * Runs a tenant's large leaves one at a time in each thread. Together, they would take more
   * memory and end no sooner.
   */
  readonly #longLeaves = new KeyedSemaphore({ perKey: 1, total: Infinity });

  constructor(
    settings: QueryWorkersSettings,
    { clock, logger, memory }: { clock: Clock; logger: Logger; memory?: MemoryPool | undefined },
  ) {
    this.#workingBytes = settings.workingBytes ?? DEFAULT_WORKING_BYTES;
    this.maxThreads = settings.threads;
    this.#budget = CacheBudget.create(settings.cacheBytes, settings.threads + 1);
    if (memory) memory.onCacheCapacity = (bytes) => this.#budget.fitInto(bytes);
    this.#loads = new ThreadLoads(settings.threads, () => clock.monotonicMs(), settings.startCostBytes);
    this.#threads = new StatefulThreads({
      role: "query",
      entry: new URL("./query-worker.ts", import.meta.url),
      setUp: (threadIndex) => setUpThread(settings, this.#budget, threadIndex),
      onThreadEnd: (threadIndex) => {
        this.#loads.remove(threadIndex);
        this.#budget.publish(threadIndex, 0);
        this.#sharedStackCounts.delete(threadIndex);
      },
      retryThreadIndex: settings.threads,
      memory,
      messages: {
        closed: "query backend is shutting down",
        died: "the thread that read the profiles has died, possibly out of memory; retry with a shorter time range or fewer series",
      },
    });
    this.#tasks = new TaskGroup((task, error) => logger.error("background task failed", { task, error }));
    this.#tasks.spawn("sweep", (stop) => this.#sweepUntil(clock, stop));
  }

  get threadCount(): number {
    return this.#threads.threadIndexes.length;
  }

  /** The memory that the caches of all threads use. */
  get cacheBytes(): number {
    return this.#budget.usedBytes;
  }

  /**
   * Executes a leaf. If several threads share it, the response has a report from each.
   *
   * @throws the leaf's error, or the abort reason if `signal` is aborted.
   */
  async invoke(leaf: InvokeRequest, signal: AbortSignal): Promise<InvokeResponse> {
    throwIfAborted(signal);

    const assignments = this.#loads.assign(this.maxThreads > 1 ? worksOf(leaf) : [WHOLE_LEAF]);
    if (assignments.length === 1) return this.#read(leaf, assignments[0]!, signal);
    using stop = childController(signal);
    const reads = assignments.map(async (assignment) => {
      const part = threadShareOf(leaf, assignment.works);
      return { ...part, response: await this.#read(part.request, assignment, stop.signal) };
    });
    try {
      return joinResponses(await Promise.all(reads));
    } catch (error) {
      stop.abort(error);
      throw error;
    }
  }

  /** Runs the task of a `WorkerPool`. Its steps must be short, because reads wait for them. */
  async call({ entryPath, name, input, fairnessKey, transfer, signal, need }: ThreadCall): Promise<unknown> {
    throwIfAborted(signal);
    const costBytes = transfer.reduce((sum, part) => sum + ("byteLength" in part ? part.byteLength : 0), 0);
    using assignment = this.#loads.assign([{ data: [{ costBytes }] }])[0]!;
    const request = { type: "task", task: { entryPath, name, input, fairnessKey } } as const;
    const target = { threadIndex: assignment.threadIndex, fairnessKey, need };
    const output = await this.#threads.call(request, target, signal);
    // The caller has given these buffers away, but they were only copied, in case of a retry.
    for (const part of transfer) if ("byteLength" in part) releaseBuffer(part);
    return output;
  }

  /** Starts the first thread by giving it a leaf without blocks. */
  async startThread(): Promise<void> {
    const request = create(InvokeRequestSchema, {
      tenants: ["anonymous"],
      queries: [{ query: { case: "tree", value: {} } }],
    });
    await this.invoke(request, this.#tasks.signal);
  }

  /** Terminates the worker threads. Leaves that are still running fail with `Unavailable`. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.#tasks.stop();
    await this.#threads[Symbol.asyncDispose]();
  }

  async #read(
    leaf: InvokeRequest,
    assignment: Assignment<LeafWork>,
    signal: AbortSignal,
  ): Promise<InvokeResponse> {
    using _ = assignment;

    const sharedStackCount = this.#sharedStackCounts.get(assignment.threadIndex) ?? 0;
    const need = leafNeed(leaf, { workingBytes: this.#workingBytes, sharedStackCount });
    const target = { threadIndex: assignment.threadIndex, fairnessKey: fairnessKeyOf(leaf.tenants), need };
    const run = () =>
      this.#threads.call({ type: "leaf", leaf, isSmall: need.bytes <= SMALL_TASK_BYTES }, target, signal);
    const isLong =
      leaf.queries.some(readsStacks) && need.bytes > Math.max(4 * SMALL_TASK_BYTES, this.#workingBytes / 16);
    const reply = (await (isLong
      ? this.#longLeaves.run(`${target.threadIndex} ${target.fairnessKey}`, run, signal)
      : run())) as LeafReply;
    this.#sharedStackCounts.set(assignment.threadIndex, reply.sharedStackCount);
    return fromBinary(InvokeResponseSchema, reply.response);
  }

  async #sweepUntil(clock: Clock, stop: AbortSignal): Promise<never> {
    for (;;) {
      await clock.sleep(SWEEP_INTERVAL_MS, stop);
      for (const threadIndex of this.#loads.idleThreadIndexes(IDLE_TIMEOUT_MS)) {
        this.#loads.remove(threadIndex);
        void this.#threads.end(threadIndex);
      }

      // A sweep fails only if its thread dies, which is logged and frees the caches too.
      await Promise.allSettled(
        this.#threads.threadIndexes.map((threadIndex) =>
          this.#threads.call({ type: "sweep" }, { threadIndex, fairnessKey: "" }, stop),
        ),
      );
    }
  }
}

/** Work whose cost does not matter, because there is only one thread. */
const WHOLE_LEAF: LeafWork = { groups: [], data: [] };

function setUpThread(
  { bucket, workingBytes = DEFAULT_WORKING_BYTES, resolveTimeoutMs }: QueryWorkersSettings,
  budget: CacheBudget,
  threadIndex: number,
): ThreadSetup<Request> {
  const { handle, transfer } = shareBucket(bucket);
  const workerData: QueryWorkerSettings = {
    bucket: handle,
    budget: budget.shared,
    threadIndex,
    workingBytes,
    resolveTimeoutMs,
  };
  const sender = new BlockSender();
  const encode = (request: Request): WorkerCall => {
    if (request.type === "task") return request;
    const metadataBytes = budget.limitOf(threadIndex) * METADATA_SHARE;
    if (request.type === "leaf")
      return {
        ...encodeLeaf(request.leaf, sender, metadataBytes),

        isSmall: request.isSmall,
      };
    sender.sweep();
    return { type: "sweep", blocks: sender.pack([], metadataBytes) };
  };
  return { workerData, transferList: transfer, encode };
}

/**
 * Encodes a request for a worker thread, leaving out block metadata that the thread already has.
 *
 * @throws if the request cannot be encoded. In that case we also tell `sender`, which would
 *   otherwise assume that the thread had received this request's metadata.
 */
function encodeLeaf(
  leaf: InvokeRequest,
  sender: BlockSender,
  metadataBytes: number,
): Omit<LeafCall, "isSmall"> {
  const packed = sender.pack(leaf.blocks, metadataBytes);
  const { unknown, ...blocks } = packed;
  try {
    return { type: "leaf", request: toBinary(InvokeRequestSchema, { ...leaf, blocks: unknown }), blocks };
  } catch (error) {
    sender.rollBack(packed);
    throw error;
  }
}
