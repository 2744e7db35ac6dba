/** The words and names with which the UI and the CLI show and create recording rules. */
import { parseFunctionName } from "@hearth/analysis";
import type { ListRuleStatusesResponse, RuleStatus } from "@hearth/proto/hearth/v1";
import type { RecordingRule } from "@hearth/proto/settings/v1";

import type { Json } from "./api.ts";
import { equals, formatFilters, parseFilters, withoutBraces, type Filter } from "./filters.ts";
import { plural } from "./numbers.ts";
import { profileType } from "./profile-types.ts";
import { formatAgo, formatDuration } from "./times.ts";

export type RuleStatuses = Json<ListRuleStatusesResponse>;

export const METRIC_PREFIX = "profiles_recorded_";

export const RULER_IS_OFF =
  "This server stores recording rules, but does not evaluate them. An operator can turn that on with -ruler.enabled.";

/** Suggests a name such as `profiles_recorded_cpu_json_unmarshal_nanoseconds`. */
export function suggestMetricName(typeId: string, functionName = ""): string {
  const [, sampleType = "", unit = ""] = typeId.split(":");
  const words = [sampleType, functionName && parseFunctionName(functionName).short.slice(0, 60), unit];
  return (
    METRIC_PREFIX +
    (
      words
        .join("_")
        .toLowerCase()
        .match(/[a-z\d]+/gu) ?? []
    ).join("_")
  );
}

/** Returns the `matchers` of a rule. `selector` has braces. */
export function ruleMatchers(typeId: string, selector: string): string[] {
  return [
    `{${formatFilters([equals("__profile_type__", typeId)])}}`,
    ...(selector === "{}" ? [] : [selector]),
  ];
}

/** Describes what a rule sums, as in `CPU of main.work in {service_name="shop"}, by pod`. */
export function describeRule(rule: Json<RecordingRule> = {}): string {
  const { profileType: typeId = "", matchers = [], groupBy = [], stacktraceFilter } = rule;
  const selectors = matchers.flatMap((selector) => {
    const { filters, error } = parseFilters(withoutBraces(selector));
    return (
      (error ? selector : formatFilters(filters.filter(({ name }) => name !== "__profile_type__"))) || []
    );
  });
  const functionName = stacktraceFilter?.functionName?.functionName;
  return (
    profileType(typeId).name +
    (functionName ? ` of ${functionName}` : "") +
    (selectors.length > 0 ? ` in {${selectors.join(",")}}` : " in all services") +
    (groupBy.length > 0 ? `, by ${groupBy.join(", ")}` : "")
  );
}

/**
 * Returns a rule that records the same metric and may count the same profiles. The series of the two
 * would differ only in their rule ID, so a sum over the metric would add them up. Rules may share a
 * metric if a label, such as the service, tells them apart.
 */
export function overlappingRule(
  wanted: Json<RecordingRule>,
  { rules = [] }: RuleStatuses,
): Json<RecordingRule> | undefined {
  const own = labelsOf(wanted);
  return rules
    .flatMap(({ rule }) => rule ?? [])
    .filter(({ metricName }) => metricName === wanted.metricName?.trim())
    .find((rule) => !labelsOf(rule).some((a) => own.some((b) => excludes(a, b) || excludes(b, a))));
}

function labelsOf({ matchers = [], externalLabels = [] }: Json<RecordingRule>): Filter[] {
  return [
    ...matchers.flatMap((selector) => parseFilters(withoutBraces(selector)).filters),
    ...externalLabels.map(({ name = "", value = "" }) => equals(name, value)),
  ];
}

function excludes(a: Filter, b: Filter): boolean {
  return a.name === b.name && a.operator === "=" && b.operator === (a.value === b.value ? "!=" : "=");
}

/** Describes a rule's last success, as in `3 series, 2 min ago`. */
export function lastSuccessOf({ lastSuccessMs, seriesCount = 0 }: Json<RuleStatus>, nowMs = 0): string {
  return lastSuccessMs ? `${seriesCount} series, ${formatAgo(nowMs - lastSuccessMs)}` : "";
}

/** Returns what is wrong with a rule now, or an empty string. */
export function ruleProblem({ state, lastError = "", warning = "" }: Json<RuleStatus>): string {
  if (state === "failing" || state === "paused") return lastError;
  return state === "behind"
    ? "windows are overdue; an operator should read the query frontends’ logs"
    : warning;
}

/** Returns the problem that a summary should mention, if any rule has one. */
export function rulesProblem({ rules = [] }: RuleStatuses): string | undefined {
  const count = rules.filter(({ state = "" }) => ["failing", "paused", "behind"].includes(state)).length;
  return count === 0
    ? undefined
    : `${plural(count, "recording rule")} ${count === 1 ? "is" : "are"} not working`;
}

/** Says when and where a rule's samples appear. */
export function describeDelivery({
  isEnabled,
  hasReceiver,
  intervalMs = 0,
  delayMs = 0,
}: RuleStatuses): string {
  if (!isEnabled) return RULER_IS_OFF;
  const where = hasReceiver ? "is sent by remote write" : "can be scraped at /api/v1/rules/metrics";
  return `Each sample is the sum over ${formatDuration(intervalMs)}, and ${where} ${formatDuration(delayMs)} later.`;
}
