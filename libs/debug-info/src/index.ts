export { DebugInfoStore, MAX_UPLOAD_MS, type Claim } from "./debug-info-store.ts";
export { sweepTenant, tenantsWithDebugInfo, usePrecisionMs, type SweepRules } from "./sweep.ts";
