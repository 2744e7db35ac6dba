import { setTimeout as sleep } from "node:timers/promises";

/** How long to wait for the page. The limit is generous, because the machine may be busy. */
export const WAIT_TIMEOUT_MS = 60_000;
const POLL_MS = 50;

/** Repeats `check` until its assertions pass. After the timeout, throws the last failure. */
export async function eventually<T>(check: () => T | Promise<T>, timeoutMs = WAIT_TIMEOUT_MS): Promise<T> {
  const endMs = performance.now() + timeoutMs;
  for (;;) {
    try {
      return await check();
    } catch (error) {
      if (performance.now() > endMs) throw error;
      await sleep(POLL_MS);
    }
  }
}
