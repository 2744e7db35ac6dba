export { queryFrontendSettings, type QueryFrontendSettings } from "./config.ts";
export type { BackendClient, MetadataClient } from "./clients.ts";
export type { QueryLimits } from "./request/query-limits.ts";
export { QueryFrontendService, type QueryFrontendServiceDeps } from "./service.ts";
export type { DamagedBlock } from "./damage/damaged-blocks.ts";
