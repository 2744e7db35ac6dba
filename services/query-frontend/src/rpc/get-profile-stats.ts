import type { MessageInitShape } from "@bufbuild/protobuf";
import { InvalidArgumentError } from "@hearth/errors";
import type { GetProfileStatsResponseSchema } from "@hearth/proto/types/v1";

import { queryError } from "../execute/query-errors.ts";
import type { QueryCall, QueryFrontend } from "../query-frontend.ts";

/**
 * Reports whether the tenant has stored any profiles, and what time range they cover. Clients use
 * this to decide whether to show setup instructions.
 */
export async function getProfileStats(
  frontend: QueryFrontend,
  call: QueryCall,
): Promise<MessageInitShape<typeof GetProfileStatsResponseSchema>> {
  const [tenant, ...others] = call.tenants;
  if (tenant === undefined || others.length > 0) {
    throw new InvalidArgumentError(
      `expected 1 tenant, got ${call.tenants.length}: send a single tenant in X-Scope-OrgID`,
    );
  }
  try {
    const stats = await frontend.metadata.getTenant({ tenant }, call.signal);
    return {
      dataIngested: stats.dataIngested,
      oldestProfileTime: stats.oldestProfileTimeMs,
      newestProfileTime: stats.newestProfileTimeMs,
    };
  } catch (error) {
    throw queryError(error, call.signal);
  }
}
