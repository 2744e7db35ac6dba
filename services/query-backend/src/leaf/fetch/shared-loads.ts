import { CanceledError } from "@hearth/errors";
import { untilAborted } from "@hearth/runtime";

interface Load<T> {
  readonly promise: Promise<T>;
  readonly abort: AbortController;
  waiting: number;
}

/**
 * Deduplicates concurrent loads, so that callers who ask for the same key share a single load. The
 * load is aborted only if every caller cancels.
 */
export class SharedLoads<K, T> {
  readonly #loads = new Map<K, Load<T>>();

  /**
   * Joins the load that is in flight for `key`, or calls `load` to start one. Neither results nor
   * errors are cached, so a later call starts a new load.
   *
   * @throws the error from `load`, or the abort reason if `signal` is aborted.
   */
  async get(key: K, load: (signal: AbortSignal) => Promise<T>, signal: AbortSignal): Promise<T> {
    const running = this.#loads.get(key) ?? this.#start(key, load);
    running.waiting++;
    try {
      return await untilAborted(running.promise, signal);
    } finally {
      if (--running.waiting === 0 && this.#loads.get(key) === running) {
        this.#loads.delete(key);
        running.abort.abort(new CanceledError("all callers of this read were canceled"));
      }
    }
  }

  isLoading(key: K): boolean {
    return this.#loads.has(key);
  }

  #start(key: K, load: (signal: AbortSignal) => Promise<T>): Load<T> {
    const abort = new AbortController();
    const started: Load<T> = { promise: load(abort.signal), abort, waiting: 0 };
    this.#loads.set(key, started);
    const end = (): void => {
      if (this.#loads.get(key) === started) this.#loads.delete(key);
    };
    started.promise.then(end, end);
    return started;
  }
}
