import { channel } from "node:diagnostics_channel";
import type { Worker } from "node:worker_threads";

/** A worker thread, and the kind of work that it does, such as `ingest` or `query`. */
export interface RunningThread {
  readonly worker: Worker;
  readonly role: string;
}

const started = channel("hearth:thread-started");

/** Tells every open {@link RunningThreads} about a thread. Repeating this is harmless. */
export function announceThread(thread: RunningThread): void {
  started.publish(thread);
}

/** Lists the worker threads that have started since this object was created, and still run. */
export class RunningThreads implements Disposable {
  readonly #threads = new Map<Worker, RunningThread>();
  readonly #listeners = new Set<(thread: RunningThread) => void>();

  readonly #add = (message: unknown): void => {
    const thread = message as RunningThread;
    if (this.#threads.has(thread.worker)) return;
    this.#threads.set(thread.worker, thread);
    thread.worker.once("exit", () => this.#threads.delete(thread.worker));
    for (const listener of this.#listeners) listener(thread);
  };

  constructor() {
    started.subscribe(this.#add);
  }

  get all(): RunningThread[] {
    return [...this.#threads.values()];
  }

  /** Calls `listener` for every running thread, and for new ones until the result is disposed. */
  follow(listener: (thread: RunningThread) => void): Disposable {
    for (const thread of this.#threads.values()) listener(thread);
    this.#listeners.add(listener);
    return { [Symbol.dispose]: () => void this.#listeners.delete(listener) };
  }

  [Symbol.dispose](): void {
    started.unsubscribe(this.#add);
  }
}
