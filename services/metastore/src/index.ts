export { metastoreSettings, type MetastoreSettings } from "./config.ts";
export type { MetastoreServiceDeps } from "./components.ts";
export { metastoreReadinessChecks } from "./readiness-checks.ts";
export { MetastoreService } from "./service.ts";
export type { LogRole, LogStatus } from "@hearth/raft-node";
export {
  defaultRebuildSettings,
  rebuildClients,
  rebuildIndex,
  type RebuildDeps,
  type RebuildObserver,
  type RebuildSettings,
} from "./recovery/rebuild/rebuild-index.ts";
export {
  isRebuilt,
  progressLine,
  summaryText,
  type RebuildCounts,
  type RebuildSummary,
} from "./recovery/rebuild/progress.ts";
export { expectReadableBucket } from "./bucket/check-formats.ts";
export { expectReadableFiles } from "./version-mark.ts";
export { OUTAGE_RETRIES } from "./bucket/retry-policy.ts";
export type { Refusal, RefusalKind } from "./bucket/judge-object.ts";
export { hasPeers } from "@hearth/raft-node";
