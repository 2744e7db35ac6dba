import { Semaphore, systemClock, type Random } from "@hearth/runtime";

import { push, RequestFailedError } from "./client.ts";
import type { Ledger, ProfileKey } from "./ledger.ts";

const RETRIED_ACKNOWLEDGED = 5;
const CONCURRENT_PUSHES = 8;
/**
 * How long to keep retrying pushes. The value is generous because a freshly started server can be
 * slow on a busy machine.
 */
const ACCEPTED_WITHIN_MS = 120_000;
const RETRY_AFTER_MS = 200;

/**
 * Resends every unacknowledged profile, plus a few acknowledged ones, retrying until the server
 * accepts them. The server cannot tell the two groups apart, so it must detect duplicates by their
 * IDs.
 *
 * @returns an error message for each profile that was never accepted.
 */
export async function retryPushes(url: string, ledger: Ledger, random: Random): Promise<string[]> {
  const acknowledged = ledger.profiles("acknowledged");
  const known = new Set(
    Array.from({ length: Math.min(RETRIED_ACKNOWLEDGED, acknowledged.length) }, () => {
      return acknowledged[Math.floor(random.next() * acknowledged.length)]!;
    }),
  );
  const endMs = systemClock.monotonicMs() + ACCEPTED_WITHIN_MS;
  const turns = new Semaphore(CONCURRENT_PUSHES);
  const { signal } = new AbortController();
  const pushes = [...ledger.profiles("sent"), ...known].map((key) =>
    turns.run(async () => {
      const problem = await pushUntilAccepted(url, key, endMs);
      if (problem !== undefined) return [`never acknowledged: ${problem}`];
      ledger.acknowledge(key);
      return [];
    }, signal),
  );
  return (await Promise.all(pushes)).flat();
}

/**
 * Retries a push until it is accepted or the deadline `endMs` passes.
 *
 * @returns the last error message, or undefined if the push was accepted.
 */
async function pushUntilAccepted(url: string, key: ProfileKey, endMs: number): Promise<string | undefined> {
  for (;;) {
    try {
      await push(url, [key]);
      return undefined;
    } catch (error) {
      if (!(error instanceof RequestFailedError)) throw error;
      if (systemClock.monotonicMs() > endMs) return error.message;
      await systemClock.sleep(RETRY_AFTER_MS);
    }
  }
}
