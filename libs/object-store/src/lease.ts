import { putIfAbsent, type ObjectStore } from "./object-store.ts";

const MAX_AHEAD_MS = 3_600_000;

/**
 * The right to do some work, among processes that communicate only through the bucket. Each holder
 * creates the empty object `{prefix}{number}` with the next number, so only one of the processes
 * that saw the same listing succeeds. The lease runs from the modification time of the last object.
 *
 * A lease only saves work. If clocks differ or a holder stalls, there can be two holders, so doing
 * the work twice must be harmless.
 */
export class Lease {
  /** The key of the object that {@link take} creates. */
  readonly key: string;
  /** The objects of the holders that have not released the lease, with the latest one last. */
  readonly holders: readonly { readonly key: string; readonly modifiedUnixMs: number }[];
  readonly #bucket: ObjectStore;

  /** @param listed - a recent listing that covers `prefix`. It may include other objects. */
  constructor(bucket: ObjectStore, prefix: string, listed: Lease["holders"]) {
    const numberOf = ({ key }: { key: string }): number => Number(key.slice(prefix.length));
    this.#bucket = bucket;
    this.holders = listed
      .filter((object) => object.key.startsWith(prefix) && Number.isSafeInteger(numberOf(object)))
      .sort((a, b) => numberOf(a) - numberOf(b));
    this.key = `${prefix}${Math.max(0, ...this.holders.map(numberOf)) + 1}`;
  }

  /** Returns whether the latest holder took or renewed the lease after this time. */
  isRenewedAfter(unixMs: number): boolean {
    return (this.holders.at(-1)?.modifiedUnixMs ?? -Infinity) > unixMs;
  }

  /** Returns whether the lease still runs. One dated far ahead (by a wrong clock) does not. */
  isHeld(nowMs: number, durationMs: number): boolean {
    return this.isRenewedAfter(nowMs - durationMs) && !this.isRenewedAfter(nowMs + MAX_AHEAD_MS);
  }

  /** Replaces the latest holder. Returns false if another process has done so since the listing. */
  take(signal: AbortSignal): Promise<boolean> {
    return putIfAbsent(this.#bucket, this.key, new Uint8Array(0), signal);
  }

  renew(signal: AbortSignal): Promise<void> {
    return this.#bucket.put(this.key, new Uint8Array(0), {}, signal);
  }

  /** Gives the lease back, as if it had never been taken. */
  release(signal: AbortSignal): Promise<void> {
    return this.#bucket.delete(this.key, signal);
  }
}
