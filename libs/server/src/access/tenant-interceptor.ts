import type { Interceptor } from "@connectrpc/connect";
import { InvalidArgumentError } from "@hearth/errors";
import { checkTenantId } from "@hearth/tenancy";

/**
 * Returns an interceptor that validates the `tenant` and `tenants` fields of internal requests,
 * using the same rules as for the tenants of clients. Doing this centrally ensures that no
 * method forgets the check. Unset fields are accepted, and each method decides how to handle them.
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
