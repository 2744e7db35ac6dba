import { types } from "node:util";

import { CanceledError, DomainError } from "@hearth/errors";

/**
 * Throws if the signal has been aborted. If the signal's reason is not already a `DomainError`, it
 * is wrapped in a `CanceledError`.
 */
export function throwIfAborted(signal: AbortSignal): void {
  if (!signal.aborted) return;
  const reason: unknown = signal.reason;
  throw reason instanceof DomainError ? reason : new CanceledError("canceled", { cause: reason });
}

/**
 * Waits for `work` to finish, or rejects with the abort reason if `signal` aborts first. Aborting
 * does not stop the work, which continues in the background. The work must therefore be safe to
 * abandon, and whoever started it must still wait for it during shutdown.
 */
export async function untilAborted<T>(work: Promise<T>, signal: AbortSignal): Promise<T> {
  if (signal.aborted) {
    // The caller gets the abort reason, so nobody needs the error of the work.
    work.catch(() => {});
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
 * Yields the items from `source` until `signal` aborts, and then ends without an error. It does not
 * wait for a pending `next()` call on the source.
 */
export async function* itemsUntilAborted<T>(
  source: AsyncIterable<T>,
  signal: AbortSignal,
): AsyncGenerator<T> {
  const items = source[Symbol.asyncIterator]();
  for (;;) {
    const next = await untilAborted(items.next(), signal).catch((error: unknown) => {
      if (!signal.aborted) throw error;
    });
    if (next?.done !== false) return;
    yield next.value;
  }
}

/**
 * Returns a signal's abort reason. A reason that is not an `Error` is wrapped in a `CanceledError`.
 */
export function abortReason(signal: AbortSignal): Error {
  const reason: unknown = signal.reason;
  return types.isNativeError(reason) ? reason : new CanceledError("canceled", { cause: reason });
}
