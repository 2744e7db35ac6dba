import { types } from "node:util";

import { CanceledError, DomainError } from "@hearth/errors";

/** Throws a `DomainError` if the signal is aborted: its reason, or a `CanceledError`. */
export function throwIfAborted(signal: AbortSignal): void {
  if (!signal.aborted) return;
  const reason: unknown = signal.reason;
  throw reason instanceof DomainError ? reason : new CanceledError("canceled", { cause: reason });
}

/**
 * Waits for `work`, or rejects with the signal's reason if it aborts first. The work itself
 * continues in the background: it must be safe to abandon, and its owner must wait for it when
 * closing.
 */
export async function untilAborted<T>(work: Promise<T>, signal: AbortSignal): Promise<T> {
  if (signal.aborted) {
    work.catch(ignore);
    throw abortReason(signal);
  }
  const { promise: aborted, reject } = Promise.withResolvers<never>();
  const onAbort = (): void => reject(abortReason(signal));
  signal.addEventListener("abort", onAbort, { once: true });
  try {
    return await Promise.race([work, aborted]);
  } finally {
    signal.removeEventListener("abort", onAbort);
  }
}

/**
 * Yields the items of `source` and ends without an error when `signal` aborts. A pending `next()`
 * of the source is abandoned.
 */
export async function* itemsUntilAborted<T>(
  source: AsyncIterable<T>,
  signal: AbortSignal,
): AsyncGenerator<T> {
  const items = source[Symbol.asyncIterator]();
  for (;;) {
    const next = await nextUntilAborted(items, signal);
    if (next?.done !== false) return;
    yield next.value;
  }
}

/** Returns undefined if the signal aborts first. */
async function nextUntilAborted<T>(
  items: AsyncIterator<T>,
  signal: AbortSignal,
): Promise<IteratorResult<T> | undefined> {
  try {
    return await untilAborted(items.next(), signal);
  } catch (error) {
    if (signal.aborted) return undefined;
    throw error;
  }
}

/**
 * Returns the reason of an aborted signal, wrapped in a `CanceledError` if it is not an `Error`.
 */
export function abortReason(signal: AbortSignal): Error {
  const reason: unknown = signal.reason;
  return types.isNativeError(reason) ? reason : new CanceledError("canceled", { cause: reason });
}

function ignore(): void {
  // The caller has already received the abort reason, so nobody needs this error.
}
