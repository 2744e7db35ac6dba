import { channel } from "node:diagnostics_channel";
import { type Transferable, Worker } from "node:worker_threads";

import { type DomainError, MemoryLimitError, StalledError, UnavailableError } from "@hearth/errors";
import { systemClock } from "@hearth/runtime";

import { decodeFailure, encodeFailure } from "./failure.ts";
import type { Reservation } from "./memory/memory-pool.ts";
import { MemoryMeter, type ThreadMemory } from "./memory/thread-memory.ts";
import { Progress } from "./progress.ts";
import type { FromThread, ToThread } from "./serve-calls.ts";

export interface ThreadOptions {
  /** The kind of work that the thread does. It labels the thread when Hearth profiles itself. */
  readonly role: string;
  /** The file that the thread runs. It must call `serveCalls`. */
  readonly entry: URL;
  readonly workerData?: unknown;
  /** Parts of `workerData`, such as a `MessagePort`, that are transferred instead of copied. */
  readonly transferList?: readonly Transferable[] | undefined;
  /**
   * The watchdog ends a thread if a step (the work between two reports of progress) takes too long.
   * This multiplies its time limit while the thread delays no other tenant.
   */
  readonly timeoutFactor?: number;
  /** Called once, when the thread stops taking calls and before its calls fail. */
  readonly onEnd: () => void;
}

export interface CallOptions {
  /** Usually the call's tenant, or an empty string for work that several tenants share. */
  readonly fairnessKey: string;
  /** The parts of the input that are transferred instead of copied. */
  readonly transfer?: readonly Transferable[];
  readonly signal: AbortSignal;
  readonly reservation?: Reservation | undefined;
}

/** A call's thread has ended before it responded. Pools never pass this error on. */
export class ThreadLostError extends Error {
  /** Whether the thread was working for the call's fairness key at that moment. */
  readonly wasRunning: boolean;
  /** Whether the thread had other calls too. */
  readonly wasShared: boolean;
  /** Resolves when the thread has given its memory back. */
  readonly exited: Promise<unknown>;

  constructor(
    cause: unknown,
    { wasRunning, wasShared, exited }: Pick<ThreadLostError, "wasRunning" | "wasShared" | "exited">,
  ) {
    super("the thread has ended", { cause });
    this.wasRunning = wasRunning;
    this.wasShared = wasShared;
    this.exited = exited;
  }

  /** Returns the error for the caller. `message` describes a death without a known cause. */
  forCaller(message: string): DomainError {
    const { cause } = this;
    const isExplained =
      cause instanceof MemoryLimitError || (cause instanceof StalledError && this.wasRunning);
    // The cause tells `failureClassOf` whether the thread has run out of memory.
    return isExplained ? cause : new UnavailableError(message, { cause });
  }
}

/**
 * Large inputs take longer, so a step gets the watchdog's limit once more per this much input. With
 * a limit of 5 s and a `timeoutFactor` of 1, a step with 8 MiB of input may take 15 s.
 */
const BYTES_PER_TIMEOUT = 4 * 2 ** 20;

const LOAD_POLL_MS = 10;
/** If loading code takes longer than this, the thread is stuck, and we terminate it anyway. */
const MAX_LOAD_MS = 20_000;

interface Call extends PromiseWithResolvers<unknown>, Omit<CallOptions, "transfer"> {}

const NO_MEMORY: ThreadMemory = {
  isBusy: false,
  sizeBytes: 0,
  reservedBytes: 0,
  growthBytes: 0,
  cacheBytes: 0,
};

/** A worker thread and its pending calls. Every pool is made of these. */
export class Thread {
  /** The kind of work that it does, such as `ingest` or `query`. */
  readonly role: string;
  readonly worker: Worker;
  /** Resolves when the thread starts to run, or exits. Until then, Node refuses to inspect it. */
  readonly online: Promise<void>;
  /** Resolves if the thread dies or is ended for a fault. */
  readonly lost: Promise<ThreadLoss>;
  readonly #options: Pick<ThreadOptions, "timeoutFactor" | "onEnd">;
  readonly #progress = new Progress();
  readonly #meter = new MemoryMeter();
  readonly #calls = new Map<number, Call>();
  readonly #lost = Promise.withResolvers<ThreadLoss>();
  readonly #exited: Promise<unknown>;
  #nextId = 0;
  #hasEnded = false;
  #isMeasuring = false;
  /** The call that has had the thread to itself so far. Only its memory can be told apart. */
  #exclusiveCall: Call | undefined;

  constructor({ role, entry, workerData, transferList = [], ...options }: ThreadOptions) {
    this.role = role;
    this.lost = this.#lost.promise;
    this.#options = options;
    this.#progress.beginLoad();
    this.worker = new Worker(entry, { name: role, workerData, transferList: [...transferList] });
    this.online = new Promise((resolve) => this.worker.once("online", resolve).once("exit", () => resolve()));
    this.#exited = new Promise((resolve) => this.worker.once("exit", resolve));
    this.worker.on("message", (message: FromThread<unknown>) => this.#settle(message));
    this.worker.on("error", (error) => this.#failCalls(error));
    this.worker.once("exit", (code) => this.#failCalls(new Error(`worker thread exited: code=${code}`)));
    this.#post({ type: "start", progress: this.#progress.buffer, meter: this.#meter.words });
    started.publish(this);
  }

  /** The progress of its current work, or undefined while the thread is idle. */
  get work(): ThreadWork | undefined {
    const { steps, fairnessKey, inputBytes } = this.#progress;
    if (this.#calls.size === 0 && !this.#hasEnded) return undefined;
    // Before its first step, a thread is loading our own code. After its end, it may be stuck in
    // native code. Ending it would help in neither case.
    if (steps === 0 || this.#hasEnded) return { steps, timeoutFactor: Infinity, isAbandoned: false };
    const signals = [...this.#calls.values()]
      .filter((call) => call.fairnessKey === fairnessKey)
      .map(({ signal }) => signal);
    const mayTakeLong = signals.some(({ aborted }) => !aborted) && !this.#isShared;
    return {
      steps,
      timeoutFactor: mayTakeLong ? (this.#options.timeoutFactor ?? 1) + inputBytes / BYTES_PER_TIMEOUT : 1,
      isAbandoned: signals.some(({ aborted }) => aborted),
    };
  }

  /** Resolves only when the thread can be interrupted, which a call of native code delays. */
  async cpuMs(): Promise<number> {
    const { user, system } = await this.worker.cpuUsage();
    return (user + system) / 1000;
  }

  get memory(): ThreadMemory {
    if (this.#hasEnded) return NO_MEMORY;
    const meter = this.#meter;
    return {
      isBusy: this.#calls.size > 0,
      sizeBytes: meter.get("size"),
      reservedBytes: meter.get("reserved"),
      growthBytes: meter.growthBytes,
      cacheBytes: meter.get("cache"),
    };
  }

  /** Updates {@link memory} as soon as the thread can be interrupted. */
  measure(): void {
    if (!this.#isMeasuring && !this.#hasEnded && this.#progress.steps > 0) void this.#measure();
  }

  /**
   * Sends the thread's handler an input. If `signal` aborts, the handler's signal does too, but the
   * result still waits for the thread.
   *
   * @throws the handler's error. A `DomainError` keeps its code.
   * @throws {ThreadLostError} if the thread ends first.
   */
  async call(input: unknown, { fairnessKey, transfer, signal, reservation }: CallOptions): Promise<unknown> {
    const id = this.#nextId++;
    const call = { ...Promise.withResolvers<unknown>(), fairnessKey, signal, reservation };
    const cancel = (): void => this.#post({ type: "cancel", id, reason: encodeFailure(signal.reason) });
    this.#post({ type: "call", id, input }, transfer);
    this.#calls.set(id, call);
    // Calls without a reservation are housekeeping, which takes next to no memory.
    if (reservation) this.#exclusiveCall = this.#calls.size === 1 ? call : undefined;
    this.#sumReservations();
    this.worker.ref();
    signal.addEventListener("abort", cancel, { once: true });
    try {
      return await call.promise;
    } finally {
      signal.removeEventListener("abort", cancel);
    }
  }

  /** Ends the thread. With a `cause`, {@link lost} resolves too. */
  async end(cause?: DomainError): Promise<void> {
    // Native code cannot be interrupted, so callers and the next thread don't wait for the exit.
    this.#failCalls(cause);
    // V8 aborts the whole process if a thread is terminated while it evaluates modules with a
    // top-level `await`, and so does Node during a call of zlib. A thread that has exited has the
    // ID -1.
    const isUnsafe = (): boolean => !this.#progress.seal() && this.worker.threadId !== -1;
    for (let ms = 0; ms < MAX_LOAD_MS && isUnsafe(); ms += LOAD_POLL_MS)
      await systemClock.sleep(LOAD_POLL_MS);
    await this.worker.terminate();
  }

  async #measure(): Promise<void> {
    this.#isMeasuring = true;
    const nextId = this.#nextId;
    const addMeasurement = this.#meter.expectMeasurement();
    // This fails if the thread is exiting.
    const heap = await this.worker.getHeapStatistics().catch(() => undefined);
    this.#isMeasuring = false;
    // A measurement from before a call must not count towards that call.
    if (heap && (nextId === this.#nextId || !this.#exclusiveCall)) addMeasurement(heap);
  }

  #sumReservations(): void {
    let bytes = 0;
    for (const { reservation } of this.#calls.values()) bytes += reservation?.bytes ?? 0;
    this.#meter.set("reserved", bytes);
  }

  get #isShared(): boolean {
    const fairnessKeys = new Set(Array.from(this.#calls.values(), ({ fairnessKey }) => fairnessKey));
    fairnessKeys.delete("");
    return fairnessKeys.size > 1;
  }

  #failCalls(cause: unknown): void {
    if (this.#hasEnded) return;
    this.#hasEnded = true;
    this.#options.onEnd();
    // Without a cause, a pool has ended the thread for reasons of its own.
    const running = cause === undefined ? undefined : this.#progress.fairnessKey;
    if (running !== undefined) this.#lost.resolve({ cause, fairnessKey: running });
    const loss = { wasShared: this.#calls.size > 1, exited: this.#exited };
    for (const { fairnessKey, reject } of this.#calls.values())
      reject(new ThreadLostError(cause, { ...loss, wasRunning: fairnessKey === running }));
    this.#calls.clear();
  }

  #post(message: ToThread<unknown>, transfer: readonly Transferable[] = []): void {
    this.worker.postMessage(message, transfer);
  }

  #settle(message: FromThread<unknown>): void {
    const call = this.#calls.get(message.id);
    this.#calls.delete(message.id);
    this.#sumReservations();
    if (call === this.#exclusiveCall && message.type === "result")
      call?.reservation?.notePeak(this.#meter.get("peak"));
    if (call === this.#exclusiveCall) this.#exclusiveCall = undefined;
    if (this.#calls.size === 0 && !this.#hasEnded) this.worker.unref();
    if (message.type === "result") call?.resolve(message.output);
    else call?.reject(decodeFailure(message.failure));
  }
}

/** A worker thread, as it is seen by observers such as the watchdog and the memory limiter. */
export type RunningThread = Omit<Thread, "call">;

export interface ThreadLoss {
  readonly cause: unknown;
  /** The fairness key (usually a tenant) of the work that began last, or an empty string. */
  readonly fairnessKey: string;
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

/** Tells every open {@link RunningThreads} about a new thread. */
const started = channel("hearth:thread-started");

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
