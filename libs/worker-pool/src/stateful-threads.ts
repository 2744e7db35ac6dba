import { type Transferable, Worker } from "node:worker_threads";
import { MemoryLimitError, UnavailableError } from "@hearth/errors";

import type { FromThread, ToThread } from "./call-messages.ts";
import { decodeFailure, encodeFailure } from "./failure.ts";
import { announceThread } from "./running-threads.ts";

export interface StatefulThreadsOptions<Request> {
  /** The kind of work that the threads do. It is their label in the server's own profiles. */
  readonly role: string;
  /** The entry file that each thread runs. The file must call `serveCalls`. */
  readonly entry: URL;
  /**
   * Creates the startup data and request encoder for a new thread. This function is called every
   * time a thread starts, including when a dead thread is replaced.
   */
  readonly setUp: (slot: number) => ThreadSetup<Request>;
  /** Called when a slot has lost its thread, which has died or was ended. */
  readonly onVacated?: (slot: number) => void;
  /** Called when an error, such as running out of memory, kills a thread. */
  readonly onCrash: (error: unknown) => void;
  /**
   * The error messages for calls made after shutdown (`closed`), and for calls whose thread exits
   * before responding (`died`).
   */
  readonly messages: { readonly closed: string; readonly died: string };
}

/**
 * The startup data and request encoder for one thread. They are discarded when the thread exits.
 */
export interface ThreadSetup<Request> {
  readonly workerData: unknown;
  /** Parts of `workerData`, such as a `MessagePort`, that are transferred instead of copied. */
  readonly transferList?: readonly Transferable[];
  /**
   * Converts a request into the input for the thread's handler. The thread receives its inputs in
   * order, so the encoder may omit data that it has already sent with an earlier request.
   */
  readonly encode: (request: Request) => unknown;
}

/**
 * A set of long-lived threads that keep state, such as a cache, between calls. Unlike a
 * `WorkerPool` thread, each of these threads runs many calls concurrently, and a call can be
 * canceled without affecting other calls.
 *
 * Threads start lazily, on their first call. If a thread dies, the next call starts a replacement.
 * Calls are not queued, so the caller must limit their concurrency.
 */
export class StatefulThreads<Request, Output> implements AsyncDisposable {
  readonly #options: StatefulThreadsOptions<Request>;
  /** The running threads, keyed by slot. */
  readonly #threads = new Map<number, StatefulThread<Request, Output>>();
  #isClosed = false;

  constructor(options: StatefulThreadsOptions<Request>) {
    this.#options = options;
  }

  /**
   * Sends a request to one of the threads and returns the result.
   *
   * @param slot - a number that names the thread. The caller decides how many slots it uses.
   * @param transfer - the parts of the encoded request that are transferred instead of copied.
   * @throws the handler's error, or the abort reason if `signal` aborts. A `DomainError` keeps its
   *   code.
   * @throws {UnavailableError} if the threads have been shut down, or if the selected thread exits
   *   during the call.
   */
  async call(
    request: Request,
    slot: number,
    signal: AbortSignal,
    transfer: readonly Transferable[] = [],
  ): Promise<Output> {
    signal.throwIfAborted();
    if (this.#isClosed) throw new UnavailableError(this.#options.messages.closed);
    return await (this.#threads.get(slot) ?? this.#start(slot)).call(request, transfer, signal);
  }

  /** Ends the thread in a slot, if there is one. A later call to the slot starts a new thread. */
  async end(slot: number): Promise<void> {
    const thread = this.#threads.get(slot);
    if (!thread) return;
    this.#vacate(slot, thread);
    await thread.terminate();
  }

  /** Terminates the threads. Calls that are still running fail with an `UnavailableError`. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true;
    await Promise.all(Array.from(this.#threads.values(), (thread) => thread.terminate()));
  }

  #start(slot: number): StatefulThread<Request, Output> {
    const thread = new StatefulThread<Request, Output>(this.#options, slot, () => this.#vacate(slot, thread));
    this.#threads.set(slot, thread);
    return thread;
  }

  #vacate(slot: number, thread: StatefulThread<Request, Output>): void {
    if (this.#threads.get(slot) !== thread) return;
    this.#threads.delete(slot);
    this.#options.onVacated?.(slot);
  }
}

/** Manages a single worker thread and its pending calls until the thread exits. */
class StatefulThread<Request, Output> {
  readonly #worker: Worker;
  readonly #encode: ThreadSetup<Request>["encode"];
  readonly #waiting = new Map<number, PromiseWithResolvers<Output>>();
  #nextId = 0;

  constructor(
    { role, entry, setUp, onCrash, messages }: StatefulThreadsOptions<Request>,
    slot: number,
    onExit: () => void,
  ) {
    const { workerData, transferList = [], encode } = setUp(slot);
    let cause: unknown;
    this.#encode = encode;
    this.#worker = new Worker(entry, { workerData, transferList: [...transferList] });
    announceThread({ worker: this.#worker, role });
    this.#worker.on("message", (message: FromThread<Output>) => this.#settle(message));
    this.#worker.on("error", (error) => {
      cause = error;
      onCrash(error);
    });
    // Reject the pending calls on `exit` rather than on `error`, so that a caller who retries
    // immediately gets a new thread instead of the dying one.
    this.#worker.once("exit", (code) => {
      onExit();
      cause ??= new Error(`worker thread exited: code=${code}`);
      const error =
        cause instanceof MemoryLimitError ? cause : new UnavailableError(messages.died, { cause });
      for (const { reject } of this.#waiting.values()) reject(error);
    });
  }

  async call(request: Request, transfer: readonly Transferable[], signal: AbortSignal): Promise<Output> {
    const id = this.#nextId++;
    this.#post({ type: "call", id, input: this.#encode(request) }, transfer);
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

  /**
   * Terminates the thread immediately. We do not wait for it to exit by itself, because a hung call
   * or an open port could keep it alive forever.
   */
  async terminate(): Promise<void> {
    await this.#worker.terminate();
  }

  #post(message: ToThread<unknown>, transfer: readonly Transferable[] = []): void {
    this.#worker.postMessage(message, transfer);
  }

  #settle(message: FromThread<Output>): void {
    const waiting = this.#waiting.get(message.id);
    if (message.type === "result") waiting?.resolve(message.output);
    else waiting?.reject(decodeFailure(message.failure));
  }
}
