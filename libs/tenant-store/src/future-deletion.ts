import { FailedPreconditionError } from "@hearth/errors";

/** Up to this much is an ordinary difference between clocks. */
const MAX_AHEAD_MS = 10 * 60_000;

/**
 * Rejects a write for a tenant that was deleted while a clock was far ahead, so that the deletion
 * covers all data up to a time in the future. The new data would either be removed at once, or get
 * a time in the future and outlast the tenant's next deletion.
 *
 * @throws {FailedPreconditionError} until a new profile has made the metastore correct the time.
 */
export function checkDeletionIsPast(tenantDeletedMs: number, nowMs: number): void {
  if (tenantDeletedMs <= nowMs + MAX_AHEAD_MS) return;
  throw new FailedPreconditionError(
    `the tenant is deleted up to ${new Date(tenantDeletedMs).toISOString()}, which is in the future: ` +
      "check the servers' clocks, and then push a profile to the tenant, which corrects the deletion",
  );
}
