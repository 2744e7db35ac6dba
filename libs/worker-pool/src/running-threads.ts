import { channel } from "node:diagnostics_channel";
import type { Worker } from "node:worker_threads";
import type { DomainError } from "@hearth/errors";

/** A worker thread, as it is seen by observers such as the watchdog and the memory limiter. */
export interface RunningThread {
  readonly worker: Worker;
  /** The kind of work that it does, such as `ingest` or `query`. */
  readonly role: string;
  /** It is undefined while the thread is idle. */
  readonly work: ThreadWork | undefined;
  /** Resolves when the thread starts to run, or exits. Until then, Node refuses to inspect it. */
  readonly online: Promise<void>;
  /** Resolves if the thread dies or is ended for a fault. */
  readonly lost: Promise<ThreadLoss>;
  /** Resolves only when the thread can be interrupted, which a call of native code delays. */
  cpuMs(): Promise<number>;
  readonly memory: ThreadMemory;
  /** Updates {@link memory} as soon as the thread can be interrupted. */
  measure(): void;
  /** Ends the thread. With a `cause`, {@link lost} resolves too. */
  end(cause?: DomainError): Promise<void>;
}

export interface ThreadLoss {
  readonly cause: unknown;
  /** The fairness key (usually a tenant) of the work that began last, or an empty string. */
  readonly fairnessKey: string;
}

/** A thread's memory at its latest measurement. All of it is 0 once the thread has been ended. */
export interface ThreadMemory {
  readonly isBusy: boolean;
  readonly sizeBytes: number;
  /** Its running tasks have reserved this much, and have taken `growthBytes` so far. */
  readonly reservedBytes: number;
  readonly growthBytes: number;
  readonly cacheBytes: number;
}

/** The watchdog, which ends stuck threads, judges a thread's current work by these figures. */
export interface ThreadWork {
  /** This number changes with every step (the work between two reports of progress). */
  readonly steps: number;

  /** How many times the watchdog's CPU time limit the current step may take. */
  readonly timeoutFactor: number;
  /** Whether a caller of the work has aborted it. */
  readonly isAbandoned: boolean;
}

const started = channel("hearth:thread-started");

/** Tells every open {@link RunningThreads} about a thread. */
export function announceThread(thread: RunningThread): void {
  started.publish(thread);
}

/** Lists the worker threads that have started since this object was created, and still run. */
export class RunningThreads implements Disposable {
  readonly #threads = new Set<RunningThread>();
  readonly #listeners = new Set<(thread: RunningThread) => void>();

  readonly #add = (message: unknown): void => {
    const thread = message as RunningThread;
    this.#threads.add(thread);
    thread.worker.once("exit", () => this.#threads.delete(thread));
    for (const listener of this.#listeners) listener(thread);
  };

  constructor() {
    started.subscribe(this.#add);
  }

  get all(): RunningThread[] {
    return [...this.#threads];
  }

  /** Calls `listener` for every running thread, and for new ones until the result is disposed. */
  follow(listener: (thread: RunningThread) => void): Disposable {
    for (const thread of this.#threads) listener(thread);
    this.#listeners.add(listener);
    return { [Symbol.dispose]: () => void this.#listeners.delete(listener) };
  }

  [Symbol.dispose](): void {
    started.unsubscribe(this.#add);
  }
}
