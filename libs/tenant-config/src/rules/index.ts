export { parseRule, storedRules, withRule, type RecordingRule } from "./recording-rule.ts";
