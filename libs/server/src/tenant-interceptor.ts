import type { Interceptor } from "@connectrpc/connect";
import { InvalidArgumentError } from "@hearth/errors";
import { checkTenantId } from "@hearth/tenancy";

/**
 * Applies the rules of `X-Scope-OrgID` to the fields `tenant` and `tenants` of internal requests,
 * so that no method can forget it. Each method decides what an unset field means.
 */
export function tenantInterceptor(): Interceptor {
  return (next) => async (request) => {
    const { tenant, tenants = [] } = request.message as { tenant?: string; tenants?: readonly string[] };
    try {
      for (const id of tenant ? [tenant] : tenants) checkTenantId(id);
    } catch (error) {
      throw new InvalidArgumentError(
        `invalid tenant in a call between processes: ${(error as Error).message}`,
      );
    }
    return next(request);
  };
}
