/**
 * Samples the allocations of all threads through an inspector session inside the process, which
 * opens no port. `Worker.startHeapProfile` would be simpler, but it can neither count freed objects
 * nor report without stopping, and the main thread lacks it.
 */
import { Session } from "node:inspector/promises";
import type { Clock } from "@hearth/runtime";
import type { RunningThreads } from "@hearth/worker-pool";

import {
  collectThreadResponses,
  type HeapKind,
  type HeapRecording,
  MAIN_THREAD,
  type ThreadProfile,
} from "../recording.ts";

/** The average number of allocated bytes between samples, as in Go. */
const INTERVAL_BYTES = 512 * 1024;

/** V8 has only one heap sampler per thread, so at most one `HeapSampler` may be open at a time. */
export class HeapSampler implements Disposable {
  readonly #kind: HeapKind;
  readonly #deps: { readonly clock: Clock; readonly threads: RunningThreads };
  readonly #session = new Session();
  /** The thread IDs of the workers, by the ID of their inspector session. */
  readonly #threadIds = new Map<string, number>();
  /** The callbacks for the calls that workers have yet to respond to, by the ID of the call. */
  readonly #waiting = new Map<number, (result: string) => void>();
  #lastCallId = 0;
  #startUnixMs = 0;

  constructor(kind: HeapKind, deps: { readonly clock: Clock; readonly threads: RunningThreads }) {
    this.#kind = kind;
    this.#deps = deps;
  }

  /** Starts sampling in all threads, including those that start later. */
  async start(): Promise<void> {
    const session = this.#session;
    const countsFreed = this.#kind === "allocs";
    const params = {
      samplingInterval: INTERVAL_BYTES,
      includeObjectsCollectedByMajorGC: countsFreed,
      includeObjectsCollectedByMinorGC: countsFreed,
    };
    this.#startUnixMs = this.#deps.clock.nowMs();
    session.connect();
    session.on("NodeWorker.attachedToWorker", ({ params: { sessionId, workerInfo } }) => {
      // The inspector numbers workers in its own way. Only the title has the thread's ID.
      this.#threadIds.set(sessionId, Number(/^\[worker (\d+)\]/u.exec(workerInfo.title)?.[1]));
      this.#send(sessionId, { id: ++this.#lastCallId, method: "HeapProfiler.startSampling", params });
    });
    session.on("NodeWorker.detachedFromWorker", ({ params: { sessionId } }) =>
      this.#threadIds.delete(sessionId),
    );
    session.on("NodeWorker.receivedMessageFromWorker", ({ params: { message } }) => {
      // A profile can have megabytes, so we leave the parsing to another thread.
      const [, id, result] = /^\{"id":(\d+),"result":(.*)\}$/su.exec(message) ?? [];
      if (result !== undefined) this.#waiting.get(Number(id))?.(result);
    });
    await session.post("HeapProfiler.startSampling", params);
    await session.post("NodeWorker.enable", { waitForDebuggerOnStart: false });
  }

  /** Returns the samples so far. V8 collects each thread's garbage first. */
  async read(): Promise<HeapRecording> {
    const { clock, threads } = this.#deps;
    const nowMs = clock.nowMs();
    const sessions = new Map(Array.from(this.#threadIds, ([sessionId, threadId]) => [threadId, sessionId]));
    const callIds: number[] = [];
    const responses = threads.all.flatMap(({ worker, role }) => {
      const sessionId = sessions.get(worker.threadId);
      if (sessionId === undefined) return [];
      const id = ++this.#lastCallId;
      callIds.push(id);
      return new Promise<ThreadProfile>((resolve) => {
        this.#waiting.set(id, (json) => resolve({ role, json }));
        this.#send(sessionId, { id, method: "HeapProfiler.getSamplingProfile" });
      });
    });
    const profiles = await collectThreadResponses([...responses, this.#readMain()], clock);
    for (const id of callIds) this.#waiting.delete(id);
    const startUnixMs = this.#kind === "allocs" ? this.#startUnixMs : nowMs;
    return { name: this.#kind, startUnixMs, durationMs: nowMs - startUnixMs, threads: profiles };
  }

  /** Stops sampling in all threads. */
  [Symbol.dispose](): void {
    // Disconnecting alone would leave the sessions of the workers open, and their samplers running.
    for (const sessionId of this.#threadIds.keys())
      this.#session.post("NodeWorker.detach", { sessionId }).catch(() => undefined);
    this.#session.disconnect();
  }

  async #readMain(): Promise<ThreadProfile> {
    const { profile } = await this.#session.post("HeapProfiler.getSamplingProfile");
    return { role: MAIN_THREAD, json: JSON.stringify({ head: profile.head }) };
  }

  #send(sessionId: string, call: { id: number; method: string; params?: object }): void {
    const sent = this.#session.post("NodeWorker.sendMessageToWorker", {
      sessionId,
      message: JSON.stringify(call),
    });
    // This fails only if the worker has ended, which then is simply missing from the profile.
    sent.catch(() => undefined);
  }
}
