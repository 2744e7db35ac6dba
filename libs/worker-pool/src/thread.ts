import { type Transferable, Worker } from "node:worker_threads";
import { type DomainError, MemoryLimitError, StalledError, UnavailableError } from "@hearth/errors";
import { systemClock } from "@hearth/runtime";

import type { FromThread, ToThread } from "./call-messages.ts";
import { decodeFailure, encodeFailure } from "./failure.ts";
import { threadBytes } from "./memory/thread-garbage.ts";
import { Progress } from "./progress.ts";
import { announceThread, type RunningThread, type ThreadLoss, type ThreadWork } from "./running-threads.ts";

export interface ThreadOptions {
  readonly role: string;
  /** The file that the thread runs. It must call `serveCalls`. */
  readonly entry: URL;
  readonly workerData?: unknown;
  /** Parts of `workerData`, such as a `MessagePort`, that are transferred instead of copied. */
  readonly transferList?: readonly Transferable[] | undefined;
  /** How many times the watchdog's limit a step may take if it holds up no other owner. */
  readonly patience?: number;
  /** Called once, when the thread stops taking calls and before its calls fail. */
  readonly onEnd: () => void;
}

export interface CallOptions {
  /** Whose work this is, such as a tenant's. It is empty for work without a single owner. */
  readonly owner: string;
  /** The parts of the input that are transferred instead of copied. */
  readonly transfer?: readonly Transferable[];
  readonly signal: AbortSignal;
}

/** A call's thread has ended before it answered. Pools never pass this error on. */
export class ThreadLostError extends Error {
  /** Whether the thread was working for the call's owner at that moment. */
  readonly isBlamed: boolean;
  /** Whether the thread had calls of several owners. */
  readonly wasShared: boolean;

  constructor(cause: unknown, { isBlamed, wasShared }: { isBlamed: boolean; wasShared: boolean }) {
    super("the thread has ended", { cause });
    this.isBlamed = isBlamed;
    this.wasShared = wasShared;
  }

  /** Returns the error for the caller. `message` describes a death without a known cause. */
  forCaller(message: string): DomainError {
    const { cause } = this;
    const isExplained = cause instanceof MemoryLimitError || (cause instanceof StalledError && this.isBlamed);
    // The cause tells `failureClassOf` whether the thread has run out of memory.
    return isExplained ? cause : new UnavailableError(message, { cause });
  }
}

/** Each time that work has received this much input, its steps may take the limit once more. */
const PATIENCE_BYTES = 4 * 2 ** 20;

const LOAD_POLL_MS = 10;
/** A load that takes longer than this is stuck, and no reason to wait any more. */
const MAX_LOAD_MS = 20_000;

interface Call extends PromiseWithResolvers<unknown>, Pick<CallOptions, "owner" | "signal"> {}

/** A worker thread and its unanswered calls. Every pool is made of these. */
export class Thread implements RunningThread {
  readonly role: string;
  readonly worker: Worker;
  readonly online: Promise<void>;
  readonly lost: Promise<ThreadLoss>;
  readonly #options: Pick<ThreadOptions, "patience" | "onEnd">;
  readonly #progress = new Progress();
  readonly #calls = new Map<number, Call>();
  readonly #lost = Promise.withResolvers<ThreadLoss>();
  #nextId = 0;
  #hasEnded = false;

  constructor({ role, entry, workerData, transferList = [], ...options }: ThreadOptions) {
    this.role = role;
    this.lost = this.#lost.promise;
    this.#options = options;
    this.#progress.beginLoad();
    this.worker = new Worker(entry, { name: role, workerData, transferList: [...transferList] });
    this.online = new Promise((resolve) => this.worker.once("online", resolve).once("exit", () => resolve()));
    this.worker.on("message", (message: FromThread<unknown>) => this.#settle(message));
    this.worker.on("error", (error) => this.#failCalls(error));
    this.worker.once("exit", (code) => this.#failCalls(new Error(`worker thread exited: code=${code}`)));
    this.#post({ type: "start", progress: this.#progress.buffer });
    announceThread(this);
  }

  get work(): ThreadWork | undefined {
    const { steps, owner, inputBytes, stepBytes, inheritedBytes, earlierGrowthBytes } = this.#progress;
    const measures = { steps, inputBytes, stepBytes, inheritedBytes, earlierGrowthBytes };
    if (this.#calls.size === 0 && !this.#hasEnded) return undefined;
    // Before its first step, a thread is loading our own code. After its end, it may be stuck in
    // native code. Ending it would help in neither case.
    if (steps === 0 || this.#hasEnded) return { ...measures, patience: Infinity, isAbandoned: false };
    const signals = [...this.#calls.values()]
      .filter((call) => call.owner === owner)
      .map(({ signal }) => signal);
    const mayTakeLong = signals.some(({ aborted }) => !aborted) && !this.#isShared;
    return {
      ...measures,
      patience: mayTakeLong ? (this.#options.patience ?? 1) + inputBytes / PATIENCE_BYTES : 1,
      isAbandoned: signals.some(({ aborted }) => aborted),
    };
  }

  async cpuMs(): Promise<number> {
    const { user, system } = await this.worker.cpuUsage();
    return (user + system) / 1000;
  }

  sizeBytes(): Promise<number> {
    return this.worker.getHeapStatistics().then(threadBytes, () => 0);
  }

  /**
   * Sends the thread's handler an input. If `signal` aborts, the handler's signal does too, but the
   * result still waits for the thread.
   *
   * @throws the handler's error. A `DomainError` keeps its code.
   * @throws {ThreadLostError} if the thread ends first.
   */
  async call(input: unknown, { owner, transfer, signal }: CallOptions): Promise<unknown> {
    const id = this.#nextId++;
    const call = { ...Promise.withResolvers<unknown>(), owner, signal };
    const cancel = (): void => this.#post({ type: "cancel", id, reason: encodeFailure(signal.reason) });
    this.#post({ type: "call", id, input }, transfer);
    this.#calls.set(id, call);
    this.worker.ref();
    signal.addEventListener("abort", cancel, { once: true });
    try {
      return await call.promise;
    } finally {
      signal.removeEventListener("abort", cancel);
    }
  }

  async end(cause?: DomainError, { blamesOwner = true } = {}): Promise<void> {
    // Native code cannot be interrupted, so callers and the next thread don't wait for the exit.
    this.#failCalls(cause, blamesOwner);
    // V8 aborts the whole process if a thread is terminated while it evaluates modules with a
    // top-level `await`, and so does Node during a call of zlib. A thread that has exited has the
    // ID -1.
    for (
      let ms = 0;
      ms < MAX_LOAD_MS && !this.#progress.seal() && this.worker.threadId !== -1;
      ms += LOAD_POLL_MS
    )
      await systemClock.sleep(LOAD_POLL_MS);
    await this.worker.terminate();
  }

  get #isShared(): boolean {
    const owners = new Set(Array.from(this.#calls.values(), ({ owner }) => owner));
    owners.delete("");
    return owners.size > 1;
  }

  #failCalls(cause: unknown, blamesOwner = true): void {
    if (this.#hasEnded) return;
    this.#hasEnded = true;
    this.#options.onEnd();
    // Without a cause, a pool has ended the thread for reasons of its own.
    const blamed = cause !== undefined && blamesOwner ? this.#progress.owner : undefined;
    if (cause !== undefined) this.#lost.resolve({ cause, owner: blamed ?? "" });
    const wasShared = this.#isShared;
    for (const { owner, reject } of this.#calls.values())
      reject(new ThreadLostError(cause, { isBlamed: owner === blamed, wasShared }));
    this.#calls.clear();
  }

  #post(message: ToThread<unknown>, transfer: readonly Transferable[] = []): void {
    this.worker.postMessage(message, transfer);
  }

  #settle(message: FromThread<unknown>): void {
    const call = this.#calls.get(message.id);
    this.#calls.delete(message.id);
    if (this.#calls.size === 0 && !this.#hasEnded) this.worker.unref();
    if (message.type === "result") call?.resolve(message.output);
    else call?.reject(decodeFailure(message.failure));
  }
}
