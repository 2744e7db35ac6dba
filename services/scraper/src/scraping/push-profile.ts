import { createClient, type Transport } from "@connectrpc/connect";
import { DeadlineExceededError, DomainError, isRetryable, problemOf, rejectionOf } from "@hearth/errors";
import { fingerprint } from "@hearth/labels";
import { SCRAPE_ID_PREFIX } from "@hearth/profile";
import { PusherService } from "@hearth/proto/push/v1";
import { retry, type Clock, type Random, type RetryPolicy } from "@hearth/runtime";

import { ScrapeError } from "../problem.ts";
import type { Target } from "../targets/target.ts";

/** The pauses add up to a minute on average, which outlasts the restart of a server. */
const RETRIES: RetryPolicy = {
  attempts: 12,
  minBackoffMs: 500,
  maxBackoffMs: 20_000,
  isRetryable: (error) => isRetryable(error) || error instanceof DeadlineExceededError,
};

/**
 * Pushes a scraped profile. Its ID tells the distributor that all profiles of this URL with the
 * same labels and time are duplicates, whichever replica has scraped them.
 *
 * @throws {ScrapeError} if the distributor rejects the profile, or stays unavailable.
 */
export async function pushProfile(
  { url, labels }: Target,
  rawProfile: Uint8Array,
  deps: { readonly distributor: Transport; readonly clock: Clock; readonly random: Random },
  signal: AbortSignal,
): Promise<void> {
  const ID = SCRAPE_ID_PREFIX + fingerprint([{ name: "url", value: url }]).toString(16);
  const request = { series: [{ labels: [...labels], samples: [{ rawProfile, ID }] }] };
  const pusher = createClient(PusherService, deps.distributor);
  try {
    await retry(() => pusher.push(request, { signal }), RETRIES, deps, signal);
  } catch (cause) {
    if (signal.aborted) throw signal.reason;
    if (!(cause instanceof DomainError)) throw cause;
    const rejection = rejectionOf(cause);
    const message = `the profile was not stored: ${problemOf(rejection)}`;
    const remedy = rejection.setting ? `${rejection.remedy} (${rejection.setting})` : rejection.remedy;
    throw new ScrapeError({ reason: "not_stored", message, remedy }, { cause });
  }
}
