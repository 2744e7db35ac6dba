export { Caller, type CallerSettings, type CallingRequest } from "./caller.ts";
export { onlyTenant, shareOf, tenantOfPush } from "./tenant-list.ts";
export { checkTenantId, DEFAULT_TENANT, TENANT_HEADER } from "./tenant-id.ts";
export { authorityOf, hostName, isLoopback } from "./local-request.ts";
