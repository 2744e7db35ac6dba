import { InvalidArgumentError } from "@hearth/errors";
import type { Acceptance } from "@hearth/findings";
import type { AcceptReleaseRequest, UndoAcceptanceRequest } from "@hearth/proto/hearth/v1";
import { identityName, onlyTenant } from "@hearth/tenancy";

import type { QueryCall } from "../query-frontend.ts";
import type { CheckingFrontend } from "./check-runner.ts";

const MAX_LENGTHS = { service_name: 2048, version: 2048, note: 500 };

/** Records that what a release costs is intended, and who says so. */
export async function acceptRelease(
  { checks }: CheckingFrontend,
  request: AcceptReleaseRequest,
  { tenants, identity, signal }: QueryCall,
): Promise<{ acceptance: Acceptance }> {
  const note = limited("note", request.note).trim();
  if (note === "") throw new InvalidArgumentError("note is required: say why the cost is acceptable");
  // Readers know a user by name. The audit log has the ID.
  const acceptedBy = identity ? (identity.type === "user" && identity.name) || identityName(identity) : "";
  const wanted = { ...releaseOf(request), note, acceptedBy };
  return { acceptance: await checks.deps.acceptances.accept(onlyTenant(tenants), wanted, signal) };
}

/** Removes the acceptance of a release, if it has one. */
export async function undoAcceptance(
  { checks }: CheckingFrontend,
  request: UndoAcceptanceRequest,
  { tenants, signal }: QueryCall,
): Promise<{ wasAccepted: boolean }> {
  return { wasAccepted: await checks.deps.acceptances.undo(onlyTenant(tenants), releaseOf(request), signal) };
}

/** Lists the acceptances of one tenant, newest first. */
export async function listAcceptances(
  { checks }: CheckingFrontend,
  _: unknown,
  { tenants, signal }: QueryCall,
): Promise<{ acceptances: Acceptance[] }> {
  return { acceptances: [...(await checks.deps.acceptances.list(onlyTenant(tenants), signal))] };
}

type ReleaseKey = Pick<Acceptance, "serviceName" | "version">;

/** Names a release in the audit log. */
export function auditTarget({ serviceName, version }: ReleaseKey): string {
  return `service=${JSON.stringify(serviceName)} version=${JSON.stringify(version)}`;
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
