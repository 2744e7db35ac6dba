export { combineQueryLimits, type QueryLimits } from "./combine-limits.ts";
export { limitsSettings, type TenantLimits } from "./limits-schema.ts";
export { allowedMaxNodes, allowedProfileMaxNodes } from "./max-nodes.ts";
export { OverridesError } from "./overrides-file.ts";
export { runtimeConfigSettings, type RuntimeConfigSettings } from "./runtime-config-settings.ts";
export {
  relabelRules,
  toRelabelRule,
  type IngestionLimit,
  type RelabelRule,
  type SamplingRules,
} from "./structured-limits.ts";
export { RuntimeLimits, type LimitsSource, type RuntimeLimitsDeps } from "./tenant-limits.ts";
