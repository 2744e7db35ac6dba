import { type Transferable, Worker } from "node:worker_threads";
import { UnavailableError } from "@hearth/errors";

import type { FromThread, ToThread } from "./call-messages.ts";
import { decodeFailure, encodeFailure } from "./failure.ts";

export interface StatefulThreadsOptions<Request> {
  /** Entry file of the threads. It must call `serveCalls`. */
  readonly entry: URL;
  /** At least 1. */
  readonly threadCount: number;
  /** Called each time a thread starts, including when it replaces one that has died. */
  readonly setUp: () => ThreadSetup<Request>;
  /** Called when an error, such as running out of memory, kills a thread. */
  readonly onCrash: (error: unknown) => void;
  /** Error messages for calls that arrive after closing, and for calls whose thread has ended. */
  readonly messages: { readonly closed: string; readonly died: string };
}

/** Everything that belongs to one thread and is discarded when the thread ends. */
export interface ThreadSetup<Request> {
  readonly workerData: unknown;
  /** Parts of `workerData`, such as a `MessagePort`, that are transferred instead of copied. */
  readonly transferList?: readonly Transferable[];
  /**
   * Converts a request to the input of the thread's handler. Inputs arrive in order, so this may
   * leave out data that it has already sent.
   */
  readonly encode: (request: Request) => unknown;
}

/**
 * Long-lived threads that keep state, such as a cache, between calls. Unlike the threads of a
 * `WorkerPool`, each runs many calls concurrently and can cancel one without affecting the others.
 *
 * A thread starts with its first call. If it dies, the next call starts a new one. There is no
 * queue, so the caller must limit the number of concurrent calls.
 */
export class StatefulThreads<Request, Output> implements AsyncDisposable {
  readonly #options: StatefulThreadsOptions<Request>;
  /** Running threads by slot, where `0 <= slot < threadCount`. */
  readonly #threads = new Map<number, StatefulThread<Request, Output>>();
  #isClosed = false;

  constructor(options: StatefulThreadsOptions<Request>) {
    this.#options = options;
  }

  /**
   * @param affinity - a non-negative integer. Calls with equal numbers go to the same thread.
   * @throws what the handler throws (a `DomainError` keeps its code), or the signal's reason.
   * @throws {UnavailableError} if the threads are closed, or the thread ends during the call.
   */
  async call(request: Request, affinity: number, signal: AbortSignal): Promise<Output> {
    signal.throwIfAborted();
    if (this.#isClosed) throw new UnavailableError(this.#options.messages.closed);
    const slot = affinity % this.#options.threadCount;
    return await (this.#threads.get(slot) ?? this.#start(slot)).call(request, signal);
  }

  /** Terminates the threads. Calls that are still running fail as unavailable. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true;
    await Promise.all(Array.from(this.#threads.values(), (thread) => thread.terminate()));
  }

  #start(slot: number): StatefulThread<Request, Output> {
    const thread = new StatefulThread<Request, Output>(this.#options, () => this.#threads.delete(slot));
    this.#threads.set(slot, thread);
    return thread;
  }
}

/** One thread from its start to its exit, with the calls that are waiting for it. */
class StatefulThread<Request, Output> {
  readonly #worker: Worker;
  readonly #encode: ThreadSetup<Request>["encode"];
  readonly #waiting = new Map<number, PromiseWithResolvers<Output>>();
  #nextId = 0;

  constructor({ entry, setUp, onCrash, messages }: StatefulThreadsOptions<Request>, onExit: () => void) {
    const { workerData, transferList = [], encode } = setUp();
    let cause: unknown;
    this.#encode = encode;
    this.#worker = new Worker(entry, { workerData, transferList: [...transferList] });
    this.#worker.on("message", (message: FromThread<Output>) => this.#settle(message));
    this.#worker.on("error", (error) => {
      cause = error;
      onCrash(error);
    });
    // Calls fail only once the thread has exited, so that an immediate retry gets a new thread.
    this.#worker.once("exit", (code) => {
      onExit();
      cause ??= new Error(`worker thread exited: code=${code}`);
      for (const { reject } of this.#waiting.values()) reject(new UnavailableError(messages.died, { cause }));
    });
  }

  async call(request: Request, signal: AbortSignal): Promise<Output> {
    const id = this.#nextId++;
    this.#post({ type: "call", id, input: this.#encode(request) });
    const result = Promise.withResolvers<Output>();
    const cancel = (): void => {
      this.#post({ type: "cancel", id, reason: encodeFailure(signal.reason) });
      result.reject(signal.reason);
    };
    this.#waiting.set(id, result);
    signal.addEventListener("abort", cancel, { once: true });
    try {
      return await result.promise;
    } finally {
      signal.removeEventListener("abort", cancel);
      this.#waiting.delete(id);
    }
  }

  /** Ends the thread at once, since a hanging call or an open port could keep it alive forever. */
  async terminate(): Promise<void> {
    await this.#worker.terminate();
  }

  #post(message: ToThread<unknown>): void {
    this.#worker.postMessage(message, []);
  }

  #settle(message: FromThread<Output>): void {
    const waiting = this.#waiting.get(message.id);
    if (message.type === "result") waiting?.resolve(message.output);
    else waiting?.reject(decodeFailure(message.failure));
  }
}
