/**
 * Runs background tasks and reports their failures through a callback. Stopping the group waits for
 * all of its tasks to finish.
 */
export class TaskGroup {
  readonly #stop = new AbortController();
  readonly #running = new Set<Promise<void>>();
  readonly #onFailure: (name: string, error: unknown) => void;

  /**
   * Creates an empty group. `onFailure` is called whenever a task rejects, unless the group has
   * already been stopped.
   */
  constructor(onFailure: (name: string, error: unknown) => void) {
    this.#onFailure = onFailure;
  }

  /** A signal that aborts when the group is stopped. */
  get signal(): AbortSignal {
    return this.#stop.signal;
  }

  /**
   * Starts `task` in the background. The task receives a `stop` signal, and must return promptly
   * when that signal aborts.
   */
  spawn(name: string, task: (stop: AbortSignal) => Promise<void>): void {
    const running = this.#guard(name, task).finally(() => this.#running.delete(running));
    this.#running.add(running);
  }

  /** Signals all tasks to stop, and waits for them. May be called more than once. */
  async stop(): Promise<void> {
    this.#stop.abort();
    while (this.#running.size > 0) await Promise.all(this.#running);
  }

  async #guard(name: string, task: (stop: AbortSignal) => Promise<void>): Promise<void> {
    try {
      await task(this.#stop.signal);
    } catch (error) {
      if (!this.#stop.signal.aborted) this.#onFailure(name, error);
    }
  }
}
