import { systemClock } from "@hearth/runtime";

const MIN_POLL_MS = 10;
const MAX_POLL_MS = 200;

/**
 * Polls until `condition` returns true.
 *
 * @throws if `timeoutMs` elapses first. The error message includes the text returned by
 *   `options.what`, which should describe the expected condition.
 */
export async function waitUntil(
  condition: () => boolean | Promise<boolean>,
  options: { readonly timeoutMs: number; readonly what: () => string },
): Promise<void> {
  const startMs = systemClock.monotonicMs();
  while (!(await condition())) {
    const waitedMs = systemClock.monotonicMs() - startMs;
    if (waitedMs > options.timeoutMs)
      throw new Error(`timed out after ${options.timeoutMs} ms, expected: ${options.what()}`);
    // On a busy machine, eager polling takes the processor from what it waits for.
    await systemClock.sleep(Math.min(Math.max(MIN_POLL_MS, waitedMs / 50), MAX_POLL_MS));
  }
}
