export {
  allowedMaxNodes,
  allowedProfileMaxNodes,
  combineQueryLimits,
  type QueryLimits,
} from "./effective-query-limits.ts";
export { limitsSettings, type TenantLimits } from "./limits-schema.ts";
export { type LimitsSource, runtimeConfigSettings, RuntimeLimits } from "./runtime-limits.ts";
export { relabelRules, toRelabelRule, type IngestionLimit, type RelabelRule } from "./structured-limits.ts";
