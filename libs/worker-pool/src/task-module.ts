/**
 * Describes a file of tasks that one service runs in the pool of another. The file must export a
 * task `warmUp` that does nothing.
 */
export interface TaskModule {
  readonly entry: URL;
  /** The memory that a task takes per byte of input, if it differs from the pool's default. */
  readonly memoryPerByte: Readonly<Record<string, number>>;
  /** The tasks whose results are mostly arrays of numbers, which take less memory than objects. */
  readonly flatTasks: readonly string[];
}

/** Names a task of a {@link TaskModule}, and its input. */
export interface ModuleTask {
  readonly name: string;
  readonly input: unknown;
  /** The large arrays in `input`. They are moved to the thread, unless `copiesBuffers` is set. */
  readonly buffers: readonly Uint8Array[];
  readonly copiesBuffers?: boolean;
}
