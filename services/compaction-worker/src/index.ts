export { compactionWorkerSettings } from "./config.ts";
export { CompactionWorkerService } from "./service.ts";
