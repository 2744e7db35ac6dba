import type { StoredObject } from "./blocks.ts";
import { wait, type Steps } from "./steps.ts";
import type { World } from "./world.ts";

/** An observer that is notified at the moment each put or delete takes effect in the bucket. */
export interface BucketObserver {
  put(key: string, object: StoredObject, before: StoredObject | undefined): void;
  deleted(key: string, object: StoredObject): void;
}

/**
 * The result of an operation that failed or whose response was lost. The caller cannot tell whether
 * the operation took effect.
 */
export const IN_DOUBT = Symbol("in doubt");
export type InDoubt = typeof IN_DOUBT;

const TIMEOUT_MS = 5_000;
/** Maximum number of attempts in {@link Bucket.retried}. */
const ATTEMPTS = 4;

/**
 * A simulated object store with atomic operations. A successful operation takes effect at some
 * point between its request and its response. A failed operation may still take effect, even after
 * the caller has given up.
 */
export class Bucket {
  readonly objects = new Map<string, StoredObject>();
  readonly #world: World;
  readonly #observer: BucketObserver;
  /** When the current simulated outage ends. All operations fail until then. */
  outageUntilMs = 0;

  constructor(world: World, observer: BucketObserver) {
    this.#world = world;
    this.#observer = observer;
  }

  *put(key: string, object: StoredObject): Steps<true | InDoubt> {
    return yield* this.#operation(() => {
      const before = this.objects.get(key);
      this.objects.set(key, object);
      this.#observer.put(key, object, before);
      return true as const;
    });
  }

  /** Reads an object. Returns undefined if the key does not exist. */
  *get(key: string): Steps<StoredObject | undefined | InDoubt> {
    return yield* this.#operation(() => this.objects.get(key));
  }

  *delete(key: string): Steps<true | InDoubt> {
    return yield* this.#operation(() => {
      const before = this.objects.get(key);
      this.objects.delete(key);
      if (before) this.#observer.deleted(key, before);
      return true as const;
    });
  }

  /** Returns the keys with this prefix, sorted. */
  *list(prefix: string): Steps<string[] | InDoubt> {
    return yield* this.#operation(() =>
      [...this.objects.keys()].filter((key) => key.startsWith(prefix)).toSorted(),
    );
  }

  /**
   * Runs an operation, and retries it with exponential backoff for as long as its outcome is
   * unknown.
   *
   * @param withinMs - how long to keep retrying. Any time that the caller spends frozen counts
   *   toward this limit.
   */
  *retried<T>(operation: () => Steps<T | InDoubt>, withinMs = Infinity): Steps<T | InDoubt> {
    const untilMs = this.#world.queue.nowMs + withinMs;
    for (let attempt = 1; ; attempt++) {
      const result = yield* operation();
      if (result !== IN_DOUBT || attempt === ATTEMPTS || this.#world.queue.nowMs > untilMs) return result;
      yield* wait<void>((resume) => this.#world.queue.after(200 * 2 ** attempt, resume));
    }
  }

  #operation<T>(effect: () => T): Steps<T | InDoubt> {
    const { queue, streams, swarm, isRough } = this.#world;
    const { bucket: dice } = streams;
    return wait<T | InDoubt>((resume) => {
      const isOut = isRough && queue.nowMs < this.outageUntilMs;
      const kind = isRough ? dice.next() / swarm.bucketErrorRate : Infinity;
      const delayMs = dice.exponential(swarm.bucketDelayMs);
      // A `kind` below 1 means that the operation fails. Half of these failures have no effect. The
      // other half do take effect, sometimes after the caller has already timed out.
      if (isOut || kind < 0.5) {
        queue.after(delayMs, () => resume(IN_DOUBT));
      } else if (kind < 0.75) {
        queue.after(TIMEOUT_MS, () => resume(IN_DOUBT));
        queue.after(dice.between(0, TIMEOUT_MS * 3), effect);
      } else {
        queue.after(delayMs, () => {
          const value = effect();
          queue.after(kind < 1 ? TIMEOUT_MS : delayMs / 4, () => resume(kind < 1 ? IN_DOUBT : value));
        });
      }
    });
  }
}
