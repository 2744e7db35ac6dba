/**
 * The shortest time we wait for a segment writer before trying another. A write takes about a
 * second on a busy system, so a shorter timeout would cause needless retries.
 */
const MIN_ATTEMPT_MS = 1000;

/**
 * Returns how long to wait for a segment writer before moving on to the next writer. Normally we
 * wait for half of the remaining time. That is usually enough for a slow writer, and still leaves
 * time to fail over even if several writers hang. We wait for all of the remaining time if this is
 * the last writer, or if half would be less than `MIN_ATTEMPT_MS`.
 *
 * @param remainingMs - the time left until the request's deadline.
 * @param writersLeft - the number of writers not yet tried, including the current writer (so at
 *   least 1).
 */
export function attemptTimeoutMs({
  remainingMs,
  writersLeft,
}: {
  readonly remainingMs: number;
  readonly writersLeft: number;
}): number {
  const halfMs = remainingMs / 2;
  return writersLeft > 1 && halfMs >= MIN_ATTEMPT_MS ? halfMs : Math.max(0, remainingMs);
}
