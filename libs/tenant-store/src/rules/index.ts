export { parseRule, ruleMessage, withRule, type RecordingRule } from "./recording-rule.ts";
export { RuleWatch, TenantRules, type TenantRulesDeps } from "./tenant-rules.ts";
export type { StaticRule } from "./static-rules.ts";
