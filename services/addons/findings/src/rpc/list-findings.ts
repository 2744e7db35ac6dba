import { InvalidArgumentError } from "@hearth/errors";

import type { FindingsDeps } from "../checks/check-session.ts";
import type { FindingsCall } from "../findings-call.ts";
import type { StoredRegression } from "../tasks/analysis-responses.ts";

const MAX_TENANTS = 20;

/**
 * Lists the stored regressions of all queried tenants, each with its service's acceptances: the
 * releases whose higher cost a user has accepted.
 */
export async function listFindings(
  { store, acceptances }: FindingsDeps,
  call: FindingsCall,
): Promise<StoredRegression[]> {
  if (call.tenants.length > MAX_TENANTS) {
    throw new InvalidArgumentError(
      `too many tenants to list findings for: count=${call.tenants.length} limit=${MAX_TENANTS} (not configurable)`,
    );
  }
  const regressions: StoredRegression[] = [];
  for (const tenant of call.tenants) {
    const entries = (await store.read(tenant, call.signal)).filter(({ id }) => id.startsWith("regression "));
    if (entries.length === 0) continue;
    const accepted = Map.groupBy(
      await acceptances.list(tenant, call.signal),
      ({ serviceName }) => serviceName,
    );
    regressions.push(
      ...entries.map((entry) => ({ ...entry, acceptances: accepted.get(entry.serviceName) ?? [] })),
    );
  }
  return regressions;
}
