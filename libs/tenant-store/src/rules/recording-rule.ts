import { AlreadyExistsError, InvalidArgumentError, ResourceExhaustedError } from "@hearth/errors";
import {
  briefQuote,
  isClassicLabelName,
  type Label,
  MatcherBudget,
  parseSelector,
  withoutDots,
} from "@hearth/labels";
import type { UpsertRecordingRuleRequest } from "@hearth/proto/settings/v1";
import * as z from "zod";

export const storedRule = z.object({
  id: z.string(),
  generation: z.int(),
  metricName: z.string(),
  profileType: z.string(),
  matchers: z.array(z.string()),
  groupBy: z.array(z.string()),
  externalLabels: z.array(z.object({ name: z.string(), value: z.string() })),
  functionName: z.string().optional(),
});

export type RecordingRule = z.infer<typeof storedRule> & {
  /** True for a static rule, which comes from the tenant's configuration. */
  readonly provisioned?: boolean;
};

/** The fields of an `UpsertRecordingRuleRequest` that define a rule. */
export interface RuleRequest extends Pick<
  UpsertRecordingRuleRequest,
  "id" | "generation" | "metricName" | "matchers" | "groupBy"
> {
  readonly externalLabels: readonly Label[];
  readonly stacktraceFilter?:
    | { readonly functionName?: { readonly functionName: string } | undefined }
    | undefined;
}

/** Labels are limited, because listing the rules encodes all their labels on the main thread. */
const MAX_LABELS = 100;

/**
 * Validates a request and converts it to a rule. The rule's `generation` is that of the stored rule
 * that the client expects to replace.
 *
 * @throws {InvalidArgumentError} if the rule is invalid.
 */
export function parseRule(request: RuleRequest): RecordingRule {
  const { id, matchers, groupBy } = request;
  const metricName = request.metricName.trim();
  const externalLabels = request.externalLabels.map(({ name, value }) => ({ name, value }));
  if (!/^[a-zA-Z]+$/.test(id)) throw invalid(`id ${briefQuote(id)} may contain only letters`);
  if (request.generation < 0n) throw invalid(`generation ${request.generation} is negative`);
  if (!/^profiles_recorded_[\w:]*$/.test(metricName)) {
    throw invalid(
      `metric_name ${briefQuote(metricName)} must start with profiles_recorded_ and contain only letters, digits, _ and :`,
    );
  }
  const names = [...groupBy, ...externalLabels.map((label) => label.name)];
  if (names.length > MAX_LABELS)
    throw invalid(`group_by and external_labels have ${names.length} labels, and the limit is ${MAX_LABELS}`);
  checkLabelNames(names);
  return {
    id,
    generation: Number(request.generation),
    metricName,
    profileType: profileTypeOf(matchers),
    matchers,
    groupBy,
    externalLabels,
    functionName: request.stacktraceFilter?.functionName?.functionName,
  };
}

/**
 * Adds a rule, or replaces the rule that has the same ID and generation (version number).
 *
 * @throws {AlreadyExistsError} if the stored rule has another generation.
 * @throws {ResourceExhaustedError} if a new rule would exceed `maxRules`, unless that is 0.
 */
export function withRule(
  rules: readonly RecordingRule[],
  rule: RecordingRule,
  maxRules: number,
): RecordingRule[] {
  const stored = rules.find(({ id }) => id === rule.id);
  if (stored === undefined) {
    if (maxRules === 0 || rules.length < maxRules) return [...rules, { ...rule, generation: 1 }];
    throw new ResourceExhaustedError(
      `too many recording rules: limit=${maxRules}; delete one, or raise max_recording_rules (-recording-rules.max-rules-per-tenant)`,
    );
  }
  if (stored.generation !== rule.generation) {
    throw new AlreadyExistsError(
      `conflicting update: generation=${rule.generation} stored=${stored.generation}; read the rule again and retry`,
    );
  }
  return rules.with(rules.indexOf(stored), { ...rule, generation: stored.generation + 1 });
}

/** Converts a rule to the fields of a `settings.v1.RecordingRule`. */
export function ruleMessage({ generation, functionName, ...rule }: RecordingRule) {
  return {
    ...rule,
    generation: BigInt(generation),
    ...(functionName !== undefined && { stacktraceFilter: { functionName: { functionName } } }),
  };
}

function checkLabelNames(names: readonly string[]): void {
  const byRecordedName = new Map<string, string>();
  for (const name of names) {
    const recorded = withoutDots(name);
    if (!isClassicLabelName(recorded) || name.startsWith("."))
      throw invalid(`label name ${briefQuote(name)} must match [a-zA-Z_][a-zA-Z0-9_.]*`);
    const other = byRecordedName.get(recorded) ?? name;
    if (other !== name) {
      throw invalid(
        `the labels ${briefQuote(other)} and ${briefQuote(name)} would both be recorded as ${briefQuote(recorded)}; leave one of them out`,
      );
    }
    byRecordedName.set(recorded, name);
  }
}

function profileTypeOf(selectors: readonly string[]): string {
  const budget = MatcherBudget.ofUser();
  const [matcher, ...others] = selectors
    .flatMap((selector) => parseSelector(selector, budget))
    .filter(({ name }) => name === "__profile_type__");
  if (matcher?.operator === "=" && others.length === 0) return matcher.value;
  throw invalid('matchers must contain __profile_type__="…" exactly once');
}

function invalid(problem: string): InvalidArgumentError {
  return new InvalidArgumentError(`invalid recording rule: ${problem}`);
}
