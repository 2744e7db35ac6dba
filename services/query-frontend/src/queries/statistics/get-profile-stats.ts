import type { MessageInitShape } from "@bufbuild/protobuf";
import type { GetProfileStatsRequest, GetProfileStatsResponseSchema } from "@hearth/proto/types/v1";
import { onlyTenant } from "@hearth/tenancy";

import { queryError } from "../../query-errors.ts";
import type { QueryCall, QueryFrontend } from "../../query-frontend.ts";

/**
 * Reports whether the tenant has stored any profiles, and what time range they cover. Clients use
 * this to decide whether to show setup instructions.
 */
export async function getProfileStats(
  frontend: QueryFrontend,
  _request: GetProfileStatsRequest,
  call: QueryCall,
): Promise<MessageInitShape<typeof GetProfileStatsResponseSchema>> {
  const tenant = onlyTenant(call.tenants, `expected 1 tenant, got ${call.tenants.length}`);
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
