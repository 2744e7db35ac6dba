export { queryBackendSettings } from "./config.ts";
export { QueryBackendService } from "./service.ts";
