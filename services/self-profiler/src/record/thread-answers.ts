import type { Clock } from "@hearth/runtime";

/** A thread answers only while it runs JavaScript or waits, so native code can delay it. */
const PATIENCE_MS = 5_000;

/**
 * Collects the answers of threads. A thread that has ended either fails or never answers. It is
 * left out, like a thread that takes too long.
 */
export async function threadAnswers<T>(
  answers: readonly Promise<T | undefined>[],
  clock: Clock,
): Promise<T[]> {
  const done = new AbortController();
  const timeUp = clock.sleep(PATIENCE_MS, done.signal).then(() => undefined);
  const results = await Promise.all(
    answers.map((answer) => Promise.race([answer, timeUp]).catch(() => undefined)),
  );
  timeUp.catch(() => undefined);
  done.abort();
  return results.filter((result) => result !== undefined);
}
