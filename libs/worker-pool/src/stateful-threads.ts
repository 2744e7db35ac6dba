import { failureClassOf, ResourceExhaustedError, StalledError, UnavailableError } from "@hearth/errors";
import { KeyedSemaphore, untilAborted } from "@hearth/runtime";

import { type MemoryNeed, type MemoryPool, SMALL_TASK_BYTES } from "./memory/memory-pool.ts";
import { type CallOptions, Thread, ThreadLostError, type ThreadOptions } from "./thread.ts";

export interface StatefulThreadsOptions<Request> extends Pick<ThreadOptions, "role" | "entry"> {
  /**
   * Creates the startup data and request encoder for a new thread. This function is called every
   * time a thread starts, including when a dead thread is replaced.
   */
  readonly setUp: (threadIndex: number) => ThreadSetup<Request>;
  /** Called when a thread has died or ended. A later call with its index starts a new one. */
  readonly onThreadEnd?: (threadIndex: number) => void;
  /** The index of the thread in which the calls of a lost thread run again, one at a time. */
  readonly retryThreadIndex: number;
  /** The pool in which calls reserve their memory. */
  readonly memory?: MemoryPool | undefined;
  /**
   * The error messages for calls made after shutdown (`closed`), and for calls whose thread exits
   * before responding (`died`).
   */
  readonly messages: { readonly closed: string; readonly died: string };
}

/**
 * The startup data and request encoder for one thread. They are discarded when the thread exits.
 */
export interface ThreadSetup<Request> extends Pick<ThreadOptions, "workerData" | "transferList"> {
  /**
   * Converts a request into the input for the thread's handler. The thread receives its inputs in
   * order, so the encoder may omit data that it has already sent with an earlier request.
   */
  readonly encode: (request: Request) => unknown;
}

/** Says where and for whom a request runs. */
export interface CallTarget {
  /** The caller decides how many threads it uses, and numbers them. */
  readonly threadIndex: number;
  /**
   * Usually a tenant. It must equal the key that the thread's handler passes to `beginWork`, or be
   * empty for housekeeping.
   */
  readonly fairnessKey: string;
  readonly need?: MemoryNeed | undefined;
}

type StartedThread<Request> = Pick<ThreadSetup<Request>, "encode"> & { readonly thread: Thread };

/** This ends the retries if threads keep dying, as when they cannot start. */
const MAX_ATTEMPTS = 4;
/** Multiplies the time that a call may run without progress, if it delays no other tenant. */
const TIMEOUT_FACTOR = 4;

/**
 * A set of long-lived threads that keep state, such as a cache, between calls. Unlike a
 * `WorkerPool` thread, each of these threads runs many calls concurrently, and a call can be
 * canceled without affecting other calls.
 *
 * Threads start lazily, on their first call. If a thread is lost (it crashes, stalls or runs out of
 * memory), we cannot tell which of its calls was the cause. So the suspects run again one at a
 * time, in a separate thread, and only one that fails alone is rejected. A call starts as soon as
 * it has reserved its memory, so the caller must limit the number of concurrent calls.
 */
export class StatefulThreads<Request, Output> implements AsyncDisposable {
  readonly #options: StatefulThreadsOptions<Request>;
  /** The running threads, by their index. */
  readonly #threads = new Map<number, StartedThread<Request>>();
  readonly #retries = new KeyedSemaphore({ perKey: 1, total: 1 });
  /** The number of calls that run in the retry thread, or wait for it. */
  #retryCount = 0;
  #isClosed = false;

  constructor(options: StatefulThreadsOptions<Request>) {
    this.#options = options;
  }

  /** The indexes of the running threads. */
  get threadIndexes(): number[] {
    return [...this.#threads.keys()];
  }

  /**
   * Sends a request to one of the threads and returns the result. The request may run more than
   * once, so it is always copied.
   *
   * @throws the handler's error, or the abort reason if `signal` aborts. A `DomainError` keeps its
   *   code.
   * @throws {StalledError | MemoryLimitError} if the call has stalled a thread or filled the memory
   *   by itself.
   * @throws {UnavailableError} if the threads have been shut down, or if the call has killed one.
   * @throws what `MemoryPool.reserve` throws.
   */
  async call(request: Request, target: CallTarget, signal: AbortSignal): Promise<Output> {
    signal.throwIfAborted();
    // The attempts outlive an abort, because the memory is in use until the thread has responded.
    return (await untilAborted(this.#attempt(request, target, signal), signal)) as Output;
  }

  /** Ends a thread, if it runs. A later call with its index starts a new thread. */
  async end(threadIndex: number): Promise<void> {
    await this.#threads.get(threadIndex)?.thread.end();
  }

  /** Terminates the threads. Calls that are still running fail with an `UnavailableError`. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true;
    await Promise.all(this.threadIndexes.map((threadIndex) => this.end(threadIndex)));
  }

  async #attempt(request: Request, target: CallTarget, signal: AbortSignal): Promise<unknown> {
    const { threadIndex, fairnessKey, need } = target;
    const { memory, messages } = this.#options;
    using reservation = memory && need && (await memory.reserve(need, fairnessKey, signal));
    const call = { fairnessKey, signal, reservation };
    for (let attempt = 1; ; attempt++) {
      try {
        return await this.#send(request, threadIndex, call);
      } catch (loss) {
        if (this.#failedDueToOtherCalls(loss, threadIndex)) return await this.#retryAlone(request, call);
        if (!(loss instanceof ThreadLostError)) throw loss;
        if (fairnessKey === "" || attempt === MAX_ATTEMPTS) throw loss.forCaller(messages.died);
        // Any call may have filled the memory, and so may the cache. But only the work that was
        // running can have stalled or crashed.
        const lackedMemory = ranOutOfMemory(loss);
        // Wait until the lost thread has freed its memory, or the retry would run short too.
        if (lackedMemory) await untilAborted(loss.exited, signal);
        // A small call is hardly the cause, and would wait for seconds behind all other suspects.
        if (lackedMemory && attempt === 1 && need && need.bytes <= SMALL_TASK_BYTES) continue;
        if (lackedMemory || (loss.wasRunning && loss.wasShared)) return await this.#retryAlone(request, call);
        if (loss.wasRunning) throw loss.forCaller(messages.died);
      }
    }
  }

  /**
   * Memory is measured per thread, so a call may fail its own memory check because of what other
   * calls on that thread have allocated.
   */
  #failedDueToOtherCalls(error: unknown, threadIndex: number): boolean {
    const othersBytes = this.#threads.get(threadIndex)?.thread.memory.reservedBytes ?? 0;
    return (
      error instanceof ResourceExhaustedError &&
      error.rejection?.setting === "-memory-limit" &&
      othersBytes > SMALL_TASK_BYTES
    );
  }

  async #retryAlone(request: Request, call: CallOptions): Promise<unknown> {
    const { retryThreadIndex, messages } = this.#options;
    this.#retryCount++;
    try {
      return await this.#retries.run(call.fairnessKey, () => this.#sendAlone(request, call), call.signal);
    } catch (error) {
      throw error instanceof ThreadLostError ? error.forCaller(messages.died) : error;
    } finally {
      if (--this.#retryCount === 0) void this.end(retryThreadIndex);
    }
  }

  /**
   * Retried calls run one after the other on one thread, so it may be full of an earlier call's
   * garbage and cache. A call has filled the memory by itself only if it was the thread's first.
   */
  async #sendAlone(request: Request, call: CallOptions): Promise<unknown> {
    const { retryThreadIndex } = this.#options;
    const isFirst = !this.#threads.has(retryThreadIndex);
    try {
      return await this.#send(request, retryThreadIndex, call);
    } catch (loss) {
      if (isFirst || !(loss instanceof ThreadLostError && ranOutOfMemory(loss))) throw loss;
      await untilAborted(loss.exited, call.signal);
      return await this.#send(request, retryThreadIndex, call);
    }
  }

  async #send(request: Request, threadIndex: number, call: CallOptions): Promise<unknown> {
    if (this.#isClosed) throw new UnavailableError(this.#options.messages.closed);
    call.signal.throwIfAborted();
    const { thread, encode } = this.#threads.get(threadIndex) ?? this.#start(threadIndex);
    return await thread.call(encode(request), call);
  }

  #start(threadIndex: number): StartedThread<Request> {
    const { role, entry, setUp, onThreadEnd } = this.#options;
    const { encode, ...data } = setUp(threadIndex);
    const onEnd = (): void => {
      this.#threads.delete(threadIndex);
      onThreadEnd?.(threadIndex);
    };
    const thread = new Thread({ role, entry, ...data, timeoutFactor: TIMEOUT_FACTOR, onEnd });
    this.#threads.set(threadIndex, { thread, encode });
    return { thread, encode };
  }
}

function ranOutOfMemory(loss: ThreadLostError): boolean {
  return failureClassOf(loss) === "too_large" && !(loss.cause instanceof StalledError);
}
