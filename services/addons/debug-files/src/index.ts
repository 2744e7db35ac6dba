export { indexerSettings } from "./indexing/config.ts";
export { IndexThread } from "./indexing/index-thread.ts";
export { DebugInfoIndexer } from "./indexing/indexer.ts";
export { debugInfoSettings } from "./receive/config.ts";
export { DebugInfoReceiver } from "./receive/service.ts";
