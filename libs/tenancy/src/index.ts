export { Caller, type CallerSettings } from "./caller.ts";
export {
  CLUSTER_ROLES,
  type Grant,
  type Identity,
  identityName,
  type RequiredRole,
  type Role,
  ROLES,
} from "./identity.ts";
export { type AuthRejection, authRejectionError, type AuthRejectionReason } from "./rejection.ts";
export { onlyTenant, fairnessKeyOf, tenantOfPush } from "./tenant-list.ts";
export { checkTenantId, DEFAULT_TENANT, TENANT_HEADER } from "./tenant-id.ts";
export { authorityOf, hostName, isLoopback } from "./local-request.ts";
