import { FailedPreconditionError } from "@hearth/errors";

export type KvWrite =
  | { readonly type: "put"; readonly key: Uint8Array; readonly value: Uint8Array }
  | { readonly type: "delete"; readonly key: Uint8Array };

export type KvEntry = readonly [key: Uint8Array, value: Uint8Array];

/** The range of keys from `from` (inclusive) to `to` (exclusive). Keys are compared bytewise. */
export interface KvRange {
  readonly from: Uint8Array;
  readonly to: Uint8Array;
}

/** An iterator over a snapshot of a key range. It must be closed before the store is closed. */
export interface KvScan extends AsyncDisposable {
  /**
   * Returns the next batch of at most `maxCount` entries, or an empty array once the scan is
   * complete.
   *
   * @throws LevelDB's own error if the read fails.
   */
  next(maxCount: number): Promise<readonly KvEntry[]>;
}

/**
 * An ordered, durable key-value store that offers only the operations needed by a write-ahead log.
 */
export interface KvStore extends AsyncDisposable {
  /**
   * Returns the value stored under `key`, or undefined if the key does not exist.
   *
   * @throws LevelDB's own error if the read fails.
   */
  get(key: Uint8Array): Promise<Uint8Array | undefined>;
  /**
   * Applies a batch of writes atomically. The writes are durable once the promise resolves. Batches
   * take effect in the order of the `commit` calls.
   *
   * @throws {KvWriteError} if the commit fails, in which case the batch may or may not have been
   *   stored. The store then rejects all further writes, because we have seen LevelDB acknowledge
   *   writes after a failure and then lose them on restart.
   */
  commit(writes: readonly KvWrite[]): Promise<void>;
  scan(range: KvRange): KvScan;
}

/**
 * A write failed. It may or may not have been stored, and the store accepts no more writes.
 */
export class KvWriteError extends Error {
  override readonly name = "KvWriteError";
}

/** Thrown when another process has the store open. */
export class KvLockedError extends FailedPreconditionError {}

/** Thrown when the store's files are corrupt or LevelDB cannot read them. */
export class KvUnreadableError extends Error {
  override readonly name = "KvUnreadableError";
}
