import { setFlagsFromString, startCpuProfile } from "node:v8";
import type { Clock } from "@hearth/runtime";
import type { RunningThread, RunningThreads } from "@hearth/worker-pool";

import {
  collectThreadResponses,
  type CpuRecording,
  MAIN_THREAD,
  type ThreadCpuProfile,
} from "../recording.ts";

export interface RecorderDeps {
  readonly clock: Clock;
  readonly threads: RunningThreads;
  /** The time between samples. A thread keeps the interval with which it was first profiled. */
  readonly intervalMicros: number;
}

type StopThread = () => Promise<ThreadCpuProfile | undefined>;

/**
 * Records the CPU profiles of all threads from the moment that it is created. Several recorders may
 * run at once. Every recorder must be stopped.
 */
export class CpuRecorder {
  readonly #clock: Clock;
  readonly #intervalMicros: number;
  readonly #startUnixMs: number;
  readonly #startMs: number;
  readonly #processBefore = process.cpuUsage();
  readonly #stopMain: StopThread;
  readonly #stopWorkers: StopThread[] = [];
  readonly #following: Disposable;

  constructor({ clock, threads, intervalMicros }: RecorderDeps) {
    // Node has no option for the interval.
    setFlagsFromString(`--cpu-profiler-sampling-interval=${intervalMicros}`);
    this.#intervalMicros = intervalMicros;
    this.#clock = clock;
    this.#startUnixMs = clock.nowMs();
    this.#startMs = clock.monotonicMs();
    this.#stopMain = recordMain();
    this.#following = threads.follow((thread) => this.#stopWorkers.push(recordWorker(thread)));
  }

  async stop(): Promise<CpuRecording> {
    this.#following[Symbol.dispose]();
    const durationMs = this.#clock.monotonicMs() - this.#startMs;
    const cpuMicros = total(process.cpuUsage(this.#processBefore));
    const responses = [...this.#stopWorkers, this.#stopMain].map((stop) => stop());
    const threads = await collectThreadResponses(responses, this.#clock);
    const period = { startUnixMs: this.#startUnixMs, durationMs };
    return { name: "profile", ...period, threads, cpuMicros, intervalMicros: this.#intervalMicros };
  }
}

function recordMain(): StopThread {
  const handle = startCpuProfile();
  const before = process.threadCpuUsage();
  return async () => ({
    role: MAIN_THREAD,
    cpuMicros: total(process.threadCpuUsage(before)),
    json: handle.stop(),
  });
}

function recordWorker({ worker, role, online }: RunningThread): StopThread {
  const start = async () => ({ handle: await worker.startCpuProfile(), before: await worker.cpuUsage() });
  const started = online.then(start).catch(() => undefined);
  return async () => {
    const { handle, before } = (await started) ?? {};
    if (handle === undefined) return undefined;
    const [usage, json] = await Promise.all([worker.cpuUsage(before), handle.stop()]);
    return { role, json, cpuMicros: total(usage) };
  };
}

function total({ user, system }: NodeJS.CpuUsage): number {
  return user + system;
}
