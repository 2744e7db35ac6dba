import type { Clock } from "@hearth/runtime";

/** A thread responds only while it runs JavaScript or waits, so native code can delay it. */
const RESPONSE_TIMEOUT_MS = 5_000;

/**
 * Collects the responses of threads. A thread that has ended either fails or never responds. It is
 * left out, like a thread that takes too long.
 */
export async function collectThreadResponses<T>(
  responses: readonly Promise<T | undefined>[],
  clock: Clock,
): Promise<T[]> {
  const done = new AbortController();
  const timeUp = clock.sleep(RESPONSE_TIMEOUT_MS, done.signal).then(() => undefined);
  const results = await Promise.all(
    responses.map((response) => Promise.race([response, timeUp]).catch(() => undefined)),
  );
  timeUp.catch(() => undefined);
  done.abort();
  return results.filter((result) => result !== undefined);
}
