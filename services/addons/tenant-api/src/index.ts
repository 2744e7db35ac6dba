export { clientFeatures } from "./client-features.ts";
export { vcsSettings } from "./config.ts";
export { TenantApiService } from "./service.ts";
