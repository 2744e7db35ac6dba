export { DebugInfoStore, MAX_UPLOAD_MS } from "./debug-info-store.ts";
export { sweepTenant, tenantsWithDebugInfo, usePrecisionMs } from "./sweep.ts";
export { FolderReader, type Content, type IndexLocation } from "./build-folder.ts";
export {
  joinIndexIds,
  MIXED_INDEXES,
  listBuildIds,
  openIndex,
  openUpload,
  readIndexState,
  type IndexState,
} from "./index-state.ts";
export {
  findUnindexed,
  IndexClaim,
  listIndexRequests,
  type IndexOutcome,
  type IndexRequest,
} from "./index-work.ts";
export { ChangeWatch } from "../documents/change-watch.ts";
