import { getHeapStatistics } from "node:v8";
import { ResourceExhaustedError } from "@hearth/errors";
import { Threads, WorkerPool } from "@hearth/worker-pool";

import type * as tasks from "./convert/convert-worker.ts";
import { CpuRecorder, type RecorderDeps } from "./record/cpu-recorder.ts";
import { HeapSampler } from "./record/heap-sampler.ts";
import type { HeapKind, ProfileName, Recording } from "./recording.ts";

/** The length of a CPU profile in continuous profiling. */
const PERIOD_MS = 15_000;
/** Reading the heap forces a full garbage collection, so we do it only in some of the periods. */
const PERIODS_PER_HEAP = 20;
/** With a larger heap, the pause for that collection could cost a metastore its leadership. */
const MAX_MAIN_HEAP_BYTES = 256 * 2 ** 20;
const IDLE_MS = 2 * PERIOD_MS;

/** Records the profiles of this process, on request or continuously, as gzipped pprof. */
export class Profiler implements AsyncDisposable {
  readonly #deps: RecorderDeps;
  readonly #threads = new Threads({ role: "profiler", maxThreads: 1, idleTimeoutMs: IDLE_MS });
  readonly #pool = new WorkerPool<typeof tasks>(
    { entry: new URL("./convert/convert-worker.ts", import.meta.url), maxQueued: 2 },
    this.#threads,
  );
  /** The profile that is being recorded on request. */
  #requested: ProfileName | undefined;
  /** The sampler of continuous profiling. It has to make way for a recording of allocations. */
  #liveHeap: HeapSampler | undefined;

  constructor(deps: RecorderDeps) {
    this.#deps = deps;
  }

  /**
   * Records one profile. During continuous profiling, `heap` is available at once.
   *
   * @throws {ResourceExhaustedError} if another call is still running.
   */
  async record(name: ProfileName, durationMs: number, signal: AbortSignal): Promise<Uint8Array> {
    if (this.#requested !== undefined)
      throw new ResourceExhaustedError(
        `/debug/pprof/${this.#requested} is being recorded, and only one recording runs at a time; retry later`,
      );
    this.#requested = name;
    try {
      // As in Go's `/debug/pprof`, the CPU profile is simply called "profile".
      const recording =
        name === "profile"
          ? await this.#recordCpu(durationMs, signal)
          : await this.#recordHeap(name, durationMs, signal);
      return await this.convert(recording, signal);
    } finally {
      this.#requested = undefined;
    }
  }

  /** Yields CPU profiles without gaps, and from time to time the live heap, until `stop` aborts. */
  async *recordUntil(stop: AbortSignal): AsyncGenerator<Recording> {
    let cpu = new CpuRecorder(this.#deps);
    try {
      for (let period = 0; ; period++) {
        if (this.#requested === undefined) this.#liveHeap ??= await this.#startSampler("heap");
        await this.#deps.clock.sleep(PERIOD_MS, stop);
        const ended = cpu;
        // Start before stopping, or V8 would list all compiled code again, pausing the thread.
        cpu = new CpuRecorder(this.#deps);
        yield await ended.stop();
        const readsHeap =
          period % PERIODS_PER_HEAP === 0 && getHeapStatistics().used_heap_size < MAX_MAIN_HEAP_BYTES;
        if (this.#liveHeap && readsHeap) yield await this.#liveHeap.read();
      }
    } finally {
      this.#stopLiveHeap();
      await cpu.stop();
    }
  }

  convert(recording: Recording, signal: AbortSignal): Promise<Uint8Array> {
    return this.#pool.run("convert", recording, [], signal);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#pool[Symbol.asyncDispose]();
    await this.#threads[Symbol.asyncDispose]();
  }

  async #recordCpu(durationMs: number, signal: AbortSignal): Promise<Recording> {
    const recorder = new CpuRecorder(this.#deps);
    await this.#deps.clock.sleep(durationMs, signal).catch(() => undefined);
    const recording = await recorder.stop();
    signal.throwIfAborted();
    return recording;
  }

  async #recordHeap(kind: HeapKind, durationMs: number, signal: AbortSignal): Promise<Recording> {
    if (kind === "heap" && this.#liveHeap) return await this.#liveHeap.read();
    this.#stopLiveHeap();
    using sampler = await this.#startSampler(kind);
    await this.#deps.clock.sleep(durationMs, signal);
    return await sampler.read();
  }

  async #startSampler(kind: HeapKind): Promise<HeapSampler> {
    const sampler = new HeapSampler(kind, this.#deps);
    await sampler.start();
    return sampler;
  }

  #stopLiveHeap(): void {
    this.#liveHeap?.[Symbol.dispose]();
    this.#liveHeap = undefined;
  }
}
