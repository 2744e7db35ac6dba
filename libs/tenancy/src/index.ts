export { Caller, type CallerSettings } from "./caller.ts";
export {
  type AuthRejection,
  authRejectionError,
  type AuthRejectionReason,
  CLUSTER_ROLES,
  type Grant,
  type Identity,
  identityName,
  type RequiredRole,
  type RoleReach,
  type Role,
  ROLES,
} from "./identity.ts";
export {
  checkTenantId,
  DEFAULT_TENANT,
  fairnessKeyOf,
  onlyTenant,
  TENANT_HEADER,
  tenantOfPush,
} from "./tenant-id.ts";
export { authorityOf, hostName, isLoopback } from "./local-request.ts";
