export { BackendFormats } from "./backend-formats.ts";
export { queryFrontendSettings, type QueryFrontendSettings } from "./config.ts";
export type { BackendClient, MetadataClient } from "./clients.ts";
export { QueryFrontendService, type QueryFrontendServiceDeps } from "./service.ts";
export type { DamagedBlock } from "./damage/damaged-blocks.ts";
