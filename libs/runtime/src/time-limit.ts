import type { Clock } from "./clock.ts";
import { deadline } from "./deadline.ts";

/**
 * Runs `work` with a {@link deadline}. When the deadline passes, this function rejects immediately,
 * even if `work` ignores its signal.
 *
 * @param parent - if this signal aborts, we forward the abort to `work`, but still wait for `work`
 *   to finish.
 * @throws {DeadlineExceededError} if the deadline passes. The error message uses `what` as the name
 *   of the operation.
 */
export async function withTimeLimit<T>(
  { ms, what }: { readonly ms: number; readonly what: string },
  clock: Pick<Clock, "sleep">,
  work: (signal: AbortSignal) => Promise<T>,
  parent?: AbortSignal,
): Promise<T> {
  using limit = deadline(ms, clock, parent, what);
  const { signal } = limit;
  const expired = new Promise<never>((_resolve, reject) => {
    const onAbort = (): void => {
      if (!parent?.aborted) reject(signal.reason);
    };
    signal.addEventListener("abort", onAbort, { once: true });
  });
  return await Promise.race([work(signal), expired]);
}
