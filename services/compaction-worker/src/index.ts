export type { JobSource } from "./compaction-worker.ts";
export { compactionWorkerSettings, type CompactionWorkerSettings } from "./config.ts";
export { CompactionWorkerService, type CompactionWorkerServiceDeps } from "./service.ts";
export { indexerSettings } from "./debug-info/config.ts";
export { IndexThread } from "./debug-info/index-thread.ts";
export { DebugInfoIndexer } from "./debug-info/indexer.ts";
