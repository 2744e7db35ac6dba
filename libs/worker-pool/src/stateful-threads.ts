import type { Transferable } from "node:worker_threads";
import { MemoryLimitError, StalledError, UnavailableError } from "@hearth/errors";
import { type Clock, OwnerSemaphore, untilAborted } from "@hearth/runtime";

import { SUSPECT_MS, Suspects } from "./suspects.ts";
import { Thread, ThreadLostError } from "./thread.ts";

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
  /** The slot for the calls of owners whose work has recently stalled or killed a thread. */
  readonly isolatedSlot: number;
  readonly clock: Pick<Clock, "monotonicMs">;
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

/** Says where and for whom a request runs. */
export interface SlotCall {
  /** A number that names the thread. The caller decides how many slots it uses. */
  readonly slot: number;
  /** It must be the owner that the thread passes to `beginWork`, or empty for housekeeping. */
  readonly owner: string;
}

type Outcome = { readonly output: unknown } | { readonly loss: ThreadLostError; readonly mayRepeat: boolean };

/**
 * This ends the retries if threads keep dying and nobody is to blame, as when they cannot start.
 */
const MAX_ATTEMPTS = 4;
/** How many calls of an owner run at once in a slot that is working off a backlog. */
const BACKLOG_CONCURRENCY = 4;
/** A step that holds up no other owner may take this many times the watchdog's limit. */
const PATIENCE = 4;

/**
 * A set of long-lived threads that keep state, such as a cache, between calls. Unlike a
 * `WorkerPool` thread, each of these threads runs many calls concurrently, and a call can be
 * canceled without affecting other calls.
 *
 * Threads start lazily, on their first call. If a thread dies or stalls, the owner that it was
 * working for is moved to the isolated slot for a while, and the calls of all other owners run
 * again in a new thread. Calls are normally not queued, so the caller must limit their concurrency.
 */
export class StatefulThreads<Request, Output> implements AsyncDisposable {
  readonly #options: StatefulThreadsOptions<Request>;
  /** The running threads, keyed by slot. */
  readonly #threads = new Map<number, { thread: Thread; encode: ThreadSetup<Request>["encode"] }>();
  readonly #suspects = new Suspects();
  /**
   * The calls that run again after memory has run out, and later calls of the same owner and slot.
   * All at once, they would fill each new thread before any of them has finished.
   */
  readonly #backlogs = new OwnerSemaphore({ perOwner: BACKLOG_CONCURRENCY, total: Infinity });
  readonly #blamedThreads = new WeakSet<Thread>();
  /** The number of unanswered calls in the isolated slot. */
  #isolatedCount = 0;
  #isolatedUntilMs = -Infinity;
  #isClosed = false;

  constructor(options: StatefulThreadsOptions<Request>) {
    this.#options = options;
  }

  /** The slots that have a thread. */
  get slots(): number[] {
    return [...this.#threads.keys()];
  }

  isIsolated(owner: string): boolean {
    return this.#suspects.has(owner, this.#options.clock.monotonicMs());
  }

  /**
   * Sends a request to one of the threads and returns the result. The request may run more than
   * once, so it is always copied.
   *
   * @throws the handler's error, or the abort reason if `signal` aborts. A `DomainError` keeps its
   *   code.
   * @throws {StalledError | MemoryLimitError} if the owner's work has stalled the thread or filled
   *   the memory.
   * @throws {ResourceExhaustedError} if that has happened repeatedly, and its work is paused.
   * @throws {UnavailableError} if the threads have been shut down, or if the owner's work has
   *   killed the thread.
   */
  async call(request: Request, target: SlotCall, signal: AbortSignal): Promise<Output> {
    signal.throwIfAborted();
    // The attempts outlive an abort, so that a caller cannot escape the blame by leaving.
    return (await untilAborted(this.#attempt(request, target, signal), signal)) as Output;
  }

  /** Ends the thread in a slot, if there is one. A later call to the slot starts a new thread. */
  async end(slot: number): Promise<void> {
    await this.#threads.get(slot)?.thread.end();
  }

  /** Ends the thread of the isolated slot if no owner needs it anymore. */
  async endUnusedIsolation(): Promise<void> {
    const { clock, isolatedSlot } = this.#options;
    if (this.#isolatedCount === 0 && clock.monotonicMs() >= this.#isolatedUntilMs)
      await this.end(isolatedSlot);
  }

  /** Terminates the threads. Calls that are still running fail with an `UnavailableError`. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true;
    await Promise.all(this.slots.map((slot) => this.end(slot)));
  }

  async #attempt(request: Request, target: SlotCall, signal: AbortSignal): Promise<unknown> {
    const backlog = `${target.slot} ${target.owner}`;
    const send = () => this.#send(request, target, signal);
    let hasLackedMemory = false;
    for (let attempt = 1; ; attempt++) {
      const isQueued: boolean = hasLackedMemory || this.#backlogs.has(backlog);
      const outcome: Outcome = await (isQueued ? this.#backlogs.run(backlog, send, signal) : send());
      if ("output" in outcome) return outcome.output;
      if (!outcome.mayRepeat || attempt === MAX_ATTEMPTS || signal.aborted)
        throw outcome.loss.forCaller(this.#options.messages.died);
      hasLackedMemory = outcome.loss.cause instanceof MemoryLimitError;
    }
  }

  async #send(request: Request, { owner, ...target }: SlotCall, signal: AbortSignal): Promise<Outcome> {
    const { isolatedSlot, messages } = this.#options;
    if (this.#isClosed) throw new UnavailableError(messages.closed);
    this.#suspects.throwIfPaused(owner, this.#options.clock.monotonicMs());
    const slot = this.isIsolated(owner) ? isolatedSlot : target.slot;
    const { thread, encode } = this.#threads.get(slot) ?? this.#start(slot);
    if (slot === isolatedSlot) this.#isolatedCount++;
    try {
      return { output: await thread.call(encode(request), { owner, signal }) };
    } catch (loss) {
      if (!(loss instanceof ThreadLostError)) throw loss;
      if (loss.isBlamed) this.#isolate(owner, thread);
      // Work that was only too slow to share a thread gets more time in the isolated one.
      const mayMove = loss.cause instanceof StalledError && loss.wasShared && slot !== isolatedSlot;
      return { loss, mayRepeat: owner !== "" && (!loss.isBlamed || mayMove) };
    } finally {
      if (slot === isolatedSlot) this.#isolatedCount--;
    }
  }

  #isolate(owner: string, lost: Thread): void {
    // All of the owner's calls report the same loss.
    if (this.#blamedThreads.has(lost)) return;
    this.#blamedThreads.add(lost);
    const nowMs = this.#options.clock.monotonicMs();
    this.#suspects.add(owner, nowMs);
    this.#isolatedUntilMs = nowMs + SUSPECT_MS;
  }

  #start(slot: number): { thread: Thread; encode: ThreadSetup<Request>["encode"] } {
    const { role, entry, setUp, onVacated } = this.#options;
    const { encode, ...data } = setUp(slot);
    const onEnd = (): void => {
      this.#threads.delete(slot);
      onVacated?.(slot);
    };
    const started = { thread: new Thread({ role, entry, ...data, patience: PATIENCE, onEnd }), encode };
    this.#threads.set(slot, started);
    return started;
  }
}
