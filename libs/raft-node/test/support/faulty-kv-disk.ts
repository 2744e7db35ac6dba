import {
  type KvEntry,
  type KvRange,
  type KvScan,
  type KvStore,
  type KvWrite,
  KvUnreadableError,
  KvWriteError,
} from "../../src/kv-store/kv-store.ts";
import { SortedEntries } from "./sorted-entries.ts";

interface Pending {
  readonly writes: readonly KvWrite[];
  readonly resolve: () => void;
  readonly reject: (error: Error) => void;
}

/**
 * To simulate latency, each write is delayed by a random number of microtask turns. The number is
 * always less than this limit.
 */
const MAX_TURNS = 8;

/**
 * A simulated disk for tests, holding a single key-value store. After a crash, all acknowledged
 * writes survive, along with a random prefix of the pending writes. As in LevelDB, each write is
 * atomic. Tests can also corrupt stored values and make writes fail.
 */
export class FaultyKvDisk {
  readonly #random: { next(): number };
  #stored = new SortedEntries();
  #pending: Pending[] = [];
  #generation = 0;
  #commitsUntilFailure = Infinity;
  #errno: string | undefined;

  constructor(random: { next(): number }) {
    this.#random = random;
  }

  /** Opens the store. Handles from earlier calls stop working. */
  open(): KvStore {
    this.#generation++;
    return new FaultyKvStore(this, this.#generation);
  }

  /**
   * Simulates a power failure, after which calls on existing handles hang forever. This also clears
   * any failure that was set up with {@link failAfter}.
   */
  crash(): void {
    this.#generation++;
    this.#commitsUntilFailure = Infinity;
    const survivorCount = Math.floor(this.#random.next() * (this.#pending.length + 1));
    for (const pending of this.#pending.slice(0, survivorCount)) this.#stored.apply(pending.writes);
    this.#pending = [];
  }

  /**
   * Lets the next `count` commits succeed, then fails all further commits. Calling {@link crash}
   * clears the failure, and calling this method again restarts the count. A commit that fails may
   * still have been stored.
   *
   * @param errno - the system error code to report for the failed commits.
   */
  failAfter(count: number, errno?: string): void {
    this.#commitsUntilFailure = count;
    this.#errno = errno;
  }

  /** Changes the stored value of `key`. If `change` returns undefined, the entry is removed. */
  corrupt(key: Uint8Array, change: (value: Uint8Array) => Uint8Array | undefined): void {
    this.#stored.corrupt(key, change);
  }

  entries(range: KvRange): KvEntry[] {
    return this.#stored.range(range);
  }

  get(generation: number, key: Uint8Array): Promise<Uint8Array | undefined> {
    if (generation !== this.#generation) return never();
    return Promise.resolve(this.#stored.get(key));
  }

  scan(generation: number, range: KvRange): KvScan {
    if (generation !== this.#generation) return { next: never, [Symbol.asyncDispose]: async () => {} };
    return scanOf(this.#stored.range(range));
  }

  async commit(generation: number, writes: readonly KvWrite[]): Promise<void> {
    if (generation !== this.#generation) return never();
    if (this.#commitsUntilFailure-- <= 0) return this.#fail(writes);
    const done = new Promise<void>((resolve, reject) => this.#pending.push({ writes, resolve, reject }));
    void this.#finishInTurn(generation, Math.floor(this.#random.next() * MAX_TURNS));
    return done;
  }

  #fail(writes: readonly KvWrite[]): never {
    if (this.#random.next() < 0.5) this.#stored.apply(writes);
    const cause = Object.assign(new Error("input/output error"), this.#errno && { code: this.#errno });
    throw new KvWriteError("write failed", { cause });
  }

  async #finishInTurn(generation: number, turns: number): Promise<void> {
    for (let turn = 0; turn < turns; turn++) await Promise.resolve();
    if (generation !== this.#generation) return;
    const first = this.#pending.shift();
    if (!first) return;
    this.#stored.apply(first.writes);
    first.resolve();
  }
}

class FaultyKvStore implements KvStore {
  readonly #disk: FaultyKvDisk;
  readonly #generation: number;
  #failure: KvWriteError | undefined;
  #isClosed = false;

  constructor(disk: FaultyKvDisk, generation: number) {
    this.#disk = disk;
    this.#generation = generation;
  }

  get(key: Uint8Array): Promise<Uint8Array | undefined> {
    this.#checkOpen();
    return this.#disk.get(this.#generation, key);
  }

  async commit(writes: readonly KvWrite[]): Promise<void> {
    this.#checkOpen();
    if (this.#failure) throw this.#failure;
    try {
      await this.#disk.commit(this.#generation, writes);
    } catch (error) {
      this.#failure = error as KvWriteError;
      throw error;
    }
  }

  scan(range: KvRange): KvScan {
    this.#checkOpen();
    return this.#disk.scan(this.#generation, range);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true;
  }

  #checkOpen(): void {
    if (this.#isClosed) throw new KvUnreadableError("the store is closed");
  }
}

/** Returns a promise that never settles, to simulate a call on a machine that has crashed. */
function never(): Promise<never> {
  return new Promise(() => {});
}

/** Scans entries that are already in memory. */
function scanOf(entries: readonly KvEntry[]): KvScan {
  let at = 0;
  return {
    async next(maxCount) {
      const batch = entries.slice(at, at + maxCount);
      at += batch.length;
      return batch;
    },
    async [Symbol.asyncDispose]() {},
  };
}
