export { metastoreSettings, type MetastoreSettings } from "./config.ts";
export type { MetastoreServiceDeps } from "./components.ts";
export { metastoreReadinessChecks } from "./readiness-checks.ts";
export { MetastoreService } from "./service.ts";
export { expectReadableBucket } from "./bucket/check-formats.ts";
export { expectReadableFiles } from "./version-file.ts";
export { OUTAGE_RETRIES } from "./bucket/retry-policy.ts";
export { type BlockProblem, verifyBucket, type VerifyCounts } from "./bucket/verify-bucket.ts";
export { hasPeers } from "@hearth/raft-node";
