export { combineQueryLimits, type QueryLimits } from "./combine-limits.ts";
export { limitsSettings, type TenantLimits } from "./limits-schema.ts";
export { allowedMaxNodes, allowedProfileMaxNodes } from "./max-nodes.ts";
export { runtimeConfigSettings } from "./runtime-config-settings.ts";
export { relabelRules, toRelabelRule, type IngestionLimit, type RelabelRule } from "./structured-limits.ts";
export { RuntimeLimits, type LimitsSource } from "./tenant-limits.ts";
