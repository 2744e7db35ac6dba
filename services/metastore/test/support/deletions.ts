import { DeletionScopes } from "../../src/deletions/deletion-scopes.ts";
import { DeletionTable } from "../../src/deletions/deletion-table.ts";
import type { DeletionRequest } from "../../src/deletions/deletion.ts";

/** Returns an empty `DeletionScopes`, for tests in which nothing has been deleted. */
export function noDeletions(): DeletionScopes {
  return new DeletionScopes(new DeletionTable());
}

/**
 * Creates a deletion request. By default it deletes all data of tenant "acme"; use `sketch` to
 * override individual fields.
 */
export function deletionRequest(sketch: Partial<DeletionRequest> = {}): DeletionRequest {
  return {
    tenant: "acme",
    matchers: [],
    startMs: 0,
    endMs: 0,
    requestId: "",
    requestedBy: "somebody",
    reason: "why",
    maxInForce: 100,
    ...sketch,
  };
}
