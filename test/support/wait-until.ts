import { systemClock } from "@hearth/runtime";

const POLL_MS = 10;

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
  const endMs = systemClock.monotonicMs() + options.timeoutMs;
  while (!(await condition())) {
    if (systemClock.monotonicMs() > endMs)
      throw new Error(`timed out after ${options.timeoutMs} ms, expected: ${options.what()}`);
    await systemClock.sleep(POLL_MS);
  }
}
