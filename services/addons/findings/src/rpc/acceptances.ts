import { InvalidArgumentError } from "@hearth/errors";
import type { Acceptance } from "@hearth/findings";
import { onlyTenant } from "@hearth/tenancy";

import type { FindingsDeps } from "../checks/check-session.ts";
import type { FindingsCall } from "../findings-call.ts";

export type ReleaseKey = Pick<Acceptance, "serviceName" | "version">;

const MAX_LENGTHS = { service_name: 2048, version: 2048, note: 500 };

/** Records an acceptance: a user's statement that the higher cost of a release is intended. */
export async function acceptRelease(
  { acceptances }: FindingsDeps,
  request: ReleaseKey & { readonly note: string },
  { tenants, callerName, signal }: FindingsCall,
): Promise<Acceptance> {
  const note = limited("note", request.note).trim();
  if (note === "") throw new InvalidArgumentError("note is required: say why the cost is acceptable");
  const wanted = { ...releaseOf(request), note, acceptedBy: callerName };
  return acceptances.accept(onlyTenant(tenants), wanted, signal);
}

/** Removes the acceptance of a release, and returns whether it had one. */
export async function undoAcceptance(
  { acceptances }: FindingsDeps,
  release: ReleaseKey,
  call: FindingsCall,
): Promise<boolean> {
  return acceptances.undo(onlyTenant(call.tenants), releaseOf(release), call.signal);
}

/** Lists the acceptances of one tenant, newest first. */
export async function listAcceptances(
  { acceptances }: FindingsDeps,
  call: FindingsCall,
): Promise<readonly Acceptance[]> {
  return acceptances.list(onlyTenant(call.tenants), call.signal);
}

function releaseOf({ serviceName, version }: ReleaseKey): ReleaseKey {
  if (serviceName === "") throw new InvalidArgumentError("service_name is required");
  return { serviceName: limited("service_name", serviceName), version: limited("version", version) };
}

function limited(field: keyof typeof MAX_LENGTHS, text: string): string {
  if (text.length <= MAX_LENGTHS[field]) return text;
  throw new InvalidArgumentError(
    `${field} is too long: length=${text.length} limit=${MAX_LENGTHS[field]} (not configurable)`,
  );
}
