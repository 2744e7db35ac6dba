export { parseRule, ruleMessage, withRule, type RecordingRule } from "./recording-rule.ts";
export { RuleWatch } from "./rule-watch.ts";
export type { StaticRule } from "./static-rules.ts";
export { TenantRules, type TenantRulesDeps } from "./tenant-rules.ts";
