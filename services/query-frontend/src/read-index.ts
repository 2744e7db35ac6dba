import { UnavailableError } from "@hearth/errors";
import type { QueryLimits } from "@hearth/limits";
import type { Incompleteness } from "@hearth/proto/hearth/metastore/v1";
import type { Clock } from "@hearth/runtime";

import type { QueryContext } from "./query-context.ts";
import { withServiceName } from "./query-errors.ts";

export interface IndexReadDeps {
  readonly clock: Pick<Clock, "monotonicMs" | "sleep">;
  readonly limitsFor: (tenants: readonly string[]) => Pick<QueryLimits, "failOnPartialResponse">;
}

/** How long a query waits for an index that lacks too much. Most gaps close within a second. */
const WAIT_MS = 3_000;
const PAUSE_MS = 500;
const RETRY_AFTER_MS = 5_000;

/**
 * Makes a call to the metastore, and warns if the index is behind the bucket.
 *
 * @throws {UnavailableError} if the response still lacks too much after a short wait.
 */
export async function readIndex<Response extends { readonly incompleteness?: Incompleteness | undefined }>(
  { clock, limitsFor }: IndexReadDeps,
  { signal, tenants, warnings }: Pick<QueryContext, "signal" | "warnings"> & { tenants: readonly string[] },
  call: () => Promise<Response>,
): Promise<Response> {
  const untilMs = clock.monotonicMs() + WAIT_MS;
  for (;;) {
    const response = await withServiceName("metastore", call());
    const { incompleteness } = response;
    if (!incompleteness?.isError) {
      if (incompleteness) warnings.addUnregistered(incompleteness.message, limitsFor(tenants));
      return response;
    }
    if (clock.monotonicMs() >= untilMs)
      throw new UnavailableError(`${incompleteness.message}; retry later`, { retryAfterMs: RETRY_AFTER_MS });
    await clock.sleep(PAUSE_MS, signal);
  }
}
