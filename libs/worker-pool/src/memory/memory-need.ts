/** The kinds of tasks that reserve memory. They label the metrics, and appear in errors. */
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

/** The shares of the memory limit at which the process acts. See docs/internals/memory.md. */
export const THRESHOLDS = {
  /** From here on, all threads collect their garbage. */
  collect: 0.78,
  /** `MemoryPool` grants memory up to here. The rest is a margin for wrong predictions. */
  reserve: 0.85,
  /** Here, `MemoryLimiter` ends the largest thread, but spares tasks within their reservations. */
  end: 0.86,
  /** Here, it spares no thread. Under hostile load, usage has overshot this point by 35 MB. */
  endAny: 0.87,
} as const;
