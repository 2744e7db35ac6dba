/*
 * The memory pool divides the memory limit into five amounts:
 *
 *     limit = margin + base + reserved + cache + free
 *
 * The base is measured. It is all that the process uses apart from its running tasks and the query
 * cache: code, idle threads, the metastore's index, buffers and garbage. The margin is kept back
 * for wrong predictions. Tasks reserve free memory, and the cache shrinks to make room for them.
 *
 * Tasks wait in one queue per work class, such as ingest or compaction. A class may have a share,
 * which is memory that is guaranteed to it. Its headroom is its unused share plus all that is
 * promised to nobody. A work class that has reserved more than its share is borrowing. One that has
 * waiting tasks although it is not borrowing is starved.
 *
 * docs/internals/memory.md has examples with numbers.
 */
import { InvalidArgumentError, invariant, MemoryLimitError } from "@hearth/errors";
import { type Clock, VirtualTimes, ResourcePool } from "@hearth/runtime";

/** Each work class has its own queue, so that a push never waits behind a query. */
export type WorkClass = "ingest" | "small queries" | "large queries" | "compaction" | "indexing";

const WORK_CLASSES: Record<TaskKind, WorkClass> = {
  upload: "ingest",
  segment: "ingest",
  read: "large queries",
  merge: "large queries",
  compaction: "compaction",
  indexing: "indexing",
};

/** If the base leaves no room for a request, it waits this long for garbage to be collected. */
export const COLLECTION_WAIT_MS = 3_000;
/**
 * After this time, background work starts even without headroom. Otherwise uncompacted blocks would
 * pile up, and make the metastore's index and every query larger.
 */
export const BACKGROUND_WAIT_MS = 10_000;
/** A query consists of many tasks, so each waits only this long before it borrows idle shares. */
const QUERY_WAIT_MS = 200;
/**
 * A work class's first task gets at most this fraction of the headroom, unless its minimum is more,
 * so that other work classes can still start theirs. It may outgrow that later (see
 * `askForMemory`).
 */
const MAX_HEADROOM_FRACTION = 2 / 3;

export interface MemoryPoolSettings {
  readonly limitBytes: number;
  /** The most that a task could get if the process did nothing else. */
  readonly maxTaskBytes: number;
  /** The memory guaranteed to a class. Tasks that fit into it never wait for other work. */
  readonly shares: ReadonlyMap<WorkClass, number>;
}

export interface MemoryPoolDeps {
  readonly clock: Pick<Clock, "monotonicMs">;
  readonly measure: () => { readonly baseBytes: number; readonly cacheBytes: number };
  /** Receives the peak of each task that has had its thread to itself. */
  readonly onPeak?: (need: MemoryNeed, peakBytes: number) => void;
}

/** Memory that a task may use. Dispose of it when the task has ended. */
export interface Reservation extends Disposable {
  /** It is less than the prediction if the task had to start with what was free. */
  readonly bytes: number;
  notePeak(peakBytes: number): void;
}

interface Waiter extends PromiseWithResolvers<Reservation> {
  readonly need: Required<MemoryNeed>;
  readonly fairnessKey: string;
}

interface Queue {
  readonly workClass: WorkClass;
  readonly waiters: Set<Waiter>;
  /** Fairness keys are charged for bytes multiplied by time. */
  readonly virtualTimes: VirtualTimes;
  /** When the queue last started a task, or stopped being empty. */
  sinceMs: number;
}

/** Decides when each task of a process may start, so that their memory fits into the limit. */
export class MemoryPool {
  /** Called with the memory that the query cache may use, whenever that may have changed. */
  onCacheCapacity: (bytes: number) => void = () => {};
  readonly #settings: MemoryPoolSettings;
  readonly #deps: MemoryPoolDeps;
  readonly #reserved = new ResourcePool<WorkClass | "unqueued">();
  /** The work classes with waiting tasks, in the order in which they are served. */
  readonly #queues = new Map<WorkClass, Queue>();
  #use = { baseBytes: 0, cacheBytes: 0 };

  constructor(settings: MemoryPoolSettings, deps: MemoryPoolDeps) {
    this.#settings = settings;
    this.#deps = deps;
  }

  /** How the limit is divided, in bytes. `free` is negative while the margin is being used. */
  get portions(): Record<"margin" | "base" | "reserved" | "cache" | "free", number> {
    const { baseBytes: base, cacheBytes: cache } = this.#use;
    const margin = this.#settings.limitBytes - this.#usableBytes;
    return { margin, base, reserved: this.#reserved.total, cache, free: this.#availableBytes - cache };
  }

  /** All reservations, and the shares that their work classes are not using. */
  get promisedBytes(): number {
    const workClasses = [...this.#settings.shares.keys()];
    return workClasses.reduce((sum, workClass) => sum + this.#unusedShare(workClass), this.#reserved.total);
  }

  get waitingCount(): number {
    return [...this.#queues.values()].reduce((sum, { waiters }) => sum + waiters.size, 0);
  }

  /** Whether a work class is blocked for lack of memory. */
  get isStarved(): boolean {
    return [...this.#queues.keys()].some((workClass) => !this.#isBorrowing(workClass));
  }

  /**
   * Waits until a task may start.
   *
   * @param fairnessKey - usually the tenant. Within a work class, all keys are served equally.
   * @throws {InvalidArgumentError} at once, if the task can never fit.
   * @throws {MemoryLimitError} if the base leaves no room for it at present.
   * @throws the abort reason, if `signal` aborts first.
   */
  async reserve(need: MemoryNeed, fairnessKey: string, signal: AbortSignal): Promise<Reservation> {
    signal.throwIfAborted();
    const { kind, bytes, minBytes = bytes / 3 } = need;
    const isSmall = bytes <= Math.max(SMALL_TASK_BYTES, this.#shareOf("small queries"));
    const workClass =
      WORK_CLASSES[kind] === "large queries" && isSmall ? "small queries" : WORK_CLASSES[kind];
    if (minBytes > this.#settings.maxTaskBytes && !isBackground(workClass))
      throw taskTooLargeError(need, this.#settings);
    const waiter = { ...Promise.withResolvers<Reservation>(), need: { ...need, minBytes }, fairnessKey };
    const sinceMs = this.#deps.clock.monotonicMs();
    const queue = this.#queues.get(workClass) ?? {
      workClass,
      waiters: new Set(),
      virtualTimes: new VirtualTimes(),
      sinceMs,
    };
    this.#queues.set(workClass, queue);
    queue.waiters.add(waiter);
    const leave = (): void => {
      if (!queue.waiters.has(waiter)) return;
      this.#remove(queue, waiter);
      waiter.reject(signal.reason);
      this.update();
    };
    signal.addEventListener("abort", leave, { once: true });
    this.update();
    return await waiter.promise.finally(() => signal.removeEventListener("abort", leave));
  }

  /** Reserves without waiting. The caller must bound such tasks, for example by its threads. */
  reserveAtOnce(need: MemoryNeed): Reservation {
    return this.#open("unqueued", need.bytes, { need, fairnessKey: "" });
  }

  /** Measures the base, and starts the tasks that fit. Call this regularly. */
  update(): void {
    this.#use = this.#deps.measure();
    while ([...this.#queues.values()].some((queue) => this.#serve(queue)));
    this.onCacheCapacity(Math.max(0, this.#availableBytes));
  }

  /** Starts or rejects the next task of a work class. Returns false if it has to wait. */
  #serve(queue: Queue): boolean {
    const { workClass, waiters, virtualTimes } = queue;
    const waiter = nextWaiter([...waiters], virtualTimes)!;
    const decision = this.#decide(waiter.need, queue);
    if (decision === "wait")
      return waiter.need.bytes > this.#shareOf(workClass) && this.#serveFromShare(queue);
    if (decision === "reject") {
      const usedBytes = this.#use.baseBytes + this.#reserved.total;
      waiter.reject(new MemoryLimitError({ usedBytes, limitBytes: this.#settings.limitBytes }));
    } else {
      waiter.resolve(this.#open(workClass, decision, waiter));
      virtualTimes.charge(waiter.fairnessKey, decision);
      queue.sinceMs = this.#deps.clock.monotonicMs();
      this.#queues.delete(workClass);
      this.#queues.set(workClass, queue);
    }
    this.#remove(queue, waiter);
    return true;
  }

  /**
   * Starts a task that fits into the work class's unused share, ahead of a larger one that has to
   * wait. Returns false if there is none.
   */
  #serveFromShare(queue: Queue): boolean {
    const { workClass, waiters, virtualTimes } = queue;
    const fitting = [...waiters].filter(({ need }) => need.bytes <= this.#unusedShare(workClass));
    const waiter = nextWaiter(fitting, virtualTimes);
    if (!waiter) return false;
    waiter.resolve(this.#open(workClass, waiter.need.bytes, waiter));
    this.#remove(queue, waiter);
    return true;
  }

  /** Returns the bytes to reserve if the task can start now, or else what to do with it. */
  #decide({ bytes, minBytes }: Waiter["need"], { workClass, sinceMs }: Queue): number | "wait" | "reject" {
    if (bytes <= this.#unusedShare(workClass)) return bytes;
    const headroomBytes =
      this.#usableBytes - this.#use.baseBytes - this.promisedBytes + this.#unusedShare(workClass);
    // A work class that is making progress must not take what a starved one is waiting for.
    if (this.#isBorrowing(workClass)) return bytes <= headroomBytes && !this.isStarved ? bytes : "wait";

    // Predictions are cautious, so one task of each work class may try with less.
    if (minBytes <= headroomBytes)
      return Math.min(bytes, Math.max(minBytes, MAX_HEADROOM_FRACTION * headroomBytes));
    const waitedMs = this.#deps.clock.monotonicMs() - sinceMs;
    if (isBackground(workClass)) return waitedMs >= BACKGROUND_WAIT_MS ? bytes : "wait";
    // If the base stays large, as with a full index, idle shares are better lent than wasted.
    const mayBorrowShares = waitedMs >= (workClass === "ingest" ? COLLECTION_WAIT_MS : QUERY_WAIT_MS);
    if (mayBorrowShares && minBytes <= this.#availableBytes) return minBytes;
    const fitsLater = this.#use.baseBytes + minBytes <= this.#usableBytes;
    return fitsLater || waitedMs < COLLECTION_WAIT_MS ? "wait" : "reject";
  }

  #open(
    workClass: WorkClass | "unqueued",
    grantedBytes: number,
    { need, fairnessKey }: { need: MemoryNeed; fairnessKey: string },
  ): Reservation {
    const { clock, onPeak } = this.#deps;
    const [bytes, startMs] = [Math.ceil(grantedBytes), clock.monotonicMs()];
    invariant(Number.isSafeInteger(bytes) && bytes >= 0, "a prediction is a number of bytes");
    this.#reserved.add(workClass, bytes);
    return {
      bytes,
      notePeak: (peakBytes) => onPeak?.(need, peakBytes),
      [Symbol.dispose]: () => {
        this.#reserved.add(workClass, -bytes);
        if (workClass === "unqueued") return;
        this.#queues
          .get(workClass)
          ?.virtualTimes.charge(fairnessKey, bytes * (clock.monotonicMs() - startMs));
        if (this.#queues.size > 0) this.update();
      },
    };
  }

  #remove({ workClass, waiters }: Queue, waiter: Waiter): void {
    waiters.delete(waiter);
    if (waiters.size === 0) this.#queues.delete(workClass);
  }

  get #usableBytes(): number {
    return Math.floor(this.#settings.limitBytes * THRESHOLDS.reserve);
  }

  /** The memory that is not reserved yet. It includes the cache's, which shrinks for tasks. */
  get #availableBytes(): number {
    return this.#usableBytes - this.#use.baseBytes - this.#reserved.total;
  }

  #shareOf(workClass: WorkClass): number {
    return this.#settings.shares.get(workClass) ?? 0;
  }

  #unusedShare(workClass: WorkClass): number {
    return Math.max(0, this.#shareOf(workClass) - this.#reserved.usedBy(workClass));
  }

  #isBorrowing(workClass: WorkClass): boolean {
    return this.#reserved.usedBy(workClass) > this.#shareOf(workClass);
  }
}

/**
 * The kinds of tasks that reserve memory. They label the metrics, and appear in errors. "indexing"
 * builds the symbol index of an uploaded debug file.
 */
export type TaskKind = "upload" | "segment" | "read" | "merge" | "compaction" | "indexing";

/** How much memory a task is going to take, beyond what its thread has when it is idle. */
export interface MemoryNeed {
  readonly kind: TaskKind;
  /** The predicted peak, including garbage. It should rarely be too low. */
  readonly bytes: number;
  /** With less than this, the task is not worth starting. The default is a third of `bytes`. */
  readonly minBytes?: number;
}

/**
 * A task is small if it needs at most this much. Every thread has room for one such task, and the
 * garbage of earlier ones makes it impossible to measure them well.
 */
export const SMALL_TASK_BYTES = 8 * 2 ** 20;

/** The fractions of the memory limit at which the process acts. See docs/internals/memory.md. */
export const THRESHOLDS = {
  /** From here on, all threads collect their garbage. */
  collect: 0.78,
  /** `MemoryPool` grants memory up to here. The rest is a margin for wrong predictions. */
  reserve: 0.82,
  /** Here, `MemoryLimiter` ends the largest thread, but spares tasks within their reservations. */
  end: 0.83,
  /**
   * Here, it spares only threads that are small and busy. Under hostile load, the limiter can be
   * 200 ms late, and usage has then overshot this point by 51 MiB, or a tenth of a small container.
   */
  endAny: 0.84,
} as const;

/** Returns the oldest waiter of the fairness key that has been charged the least. */
function nextWaiter(waiters: readonly Waiter[], virtualTimes: VirtualTimes): Waiter | undefined {
  const fairnessKey = virtualTimes.next(waiters.map((waiter) => waiter.fairnessKey));
  return waiters.find((waiter) => waiter.fairnessKey === fairnessKey);
}

/** Background work has no caller whom we could reject. */
function isBackground(workClass: WorkClass): boolean {
  return workClass === "compaction" || workClass === "indexing";
}

function taskTooLargeError(
  { kind, bytes }: MemoryNeed,
  { limitBytes, maxTaskBytes }: MemoryPoolSettings,
): Error {
  const numbers = `predicted_bytes=${Math.ceil(bytes)} available_bytes=${maxTaskBytes} limit_bytes=${limitBytes}`;
  const remedy =
    kind === "upload" ? "send less at once" : "lower max_nodes, match fewer series or shorten the time range";
  return new InvalidArgumentError({
    reason: kind === "upload" ? "profile_size_limit" : "invalid_request",
    problem: `this ${kind} needs more memory than the server has: ${numbers} (-memory-limit)`,
    setting: "-memory-limit",
    remedy: `${remedy}, or give the server more memory`,
  });
}
