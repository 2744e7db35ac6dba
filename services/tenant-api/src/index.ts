export { clientFeatures } from "./client-features.ts";
export { vcsSettings } from "./config.ts";
export { TenantApiService, type TenantApiDeps } from "./service.ts";
