import {
  parseLabelTemplate,
  parseSelector,
  withLabels,
  type Label,
  type Labels,
  type LabelTemplate,
  type Matcher,
} from "@hearth/labels";
import { seededRandom } from "@hearth/runtime";

/**
 * The rules for a tenant's usage groups: which series belong to each group, which groups are over
 * their quota, and what fraction of each group's profiles is kept. Only the worker threads know a
 * series' full label set, so the rules are plain data that can be sent to them.
 *
 * A group's name may contain label placeholders. Rules can refer to such a group by either its
 * expanded name or its configured name; see {@link UsageGroup}.
 */
export interface MeteringRules {
  /** The label selector of each group, keyed by the group's configured name. */
  readonly groups: Readonly<Record<string, string>>;
  /**
   * The fraction of profiles to keep in each group, from 0 to 1 inclusive. The key is the group's
   * name, either as configured or with its placeholders expanded.
   */
  readonly probabilities: Readonly<Record<string, number>>;
  /**
   * The names of the usage groups that have exceeded their quota. A name may appear either as
   * configured or with its label placeholders expanded.
   */
  readonly throttled: readonly string[];
  /**
   * A throttled group may still send a few pushes per period. These groups have used up that
   * allowance too, so all their profiles are rejected.
   */
  readonly exhausted: readonly string[];
  /** Whether a profile outside the kept fraction is reduced to its totals, instead of dropped. */
  readonly keepStripped: boolean;
}

/**
 * The label that marks a profile as having been reduced to its totals by sampling. Queries ignore
 * such profiles unless the tenant has opted to include them.
 */
const SAMPLED_LABEL: Readonly<Record<string, string>> = { __sampled__: "true" };

export interface MeteringDecision {
  /**
   * Determines what happens to the profile: `strip` keeps only its totals, `drop` discards it
   * silently, `reject` returns an error to the client.
   */
  readonly action: "keep" | "strip" | "drop" | "reject";
  /** The names of the usage groups that the series belongs to, with any placeholders filled in. */
  readonly groups: readonly string[];
  /** The series' groups that have reached their quota, named as in `throttled` of the rules. */
  readonly throttledBy: readonly string[];
}

/** Decides what happens to a profile with these labels. */
export type SeriesEvaluator = (labels: readonly Label[]) => MeteringDecision;

/** Returns the labels with which a profile is stored, or undefined if it is not stored. */
export function labelsToStore(labels: Labels, decision: MeteringDecision | undefined): Labels | undefined {
  if (decision === undefined || decision.action === "keep") return labels;
  return decision.action === "strip" ? withLabels(labels, SAMPLED_LABEL) : undefined;
}

/** Returns whether sampling has reduced the profiles of a series to their totals. */
export function isStripped(labels: Labels): boolean {
  return labels.some(({ name }) => Object.hasOwn(SAMPLED_LABEL, name));
}

/** The compiled {@link MeteringRules} of a tenant. */
export class MeteringEvaluator {
  readonly #rules: MeteringRules;
  readonly #groups: UsageGroups;

  constructor(rules: MeteringRules) {
    this.#rules = rules;
    this.#groups = new UsageGroups(rules.groups);
  }

  /**
   * Decides whether to keep, strip, drop or reject a profile with the given labels.
   *
   * @param randomUnit - a uniform random number in `[0, 1)`, used for the sampling decision.
   */
  evaluate(labels: readonly Label[], randomUnit: number): MeteringDecision {
    const { throttled, exhausted, keepStripped } = this.#rules;
    const groups = this.#groups.of(labels);
    const throttledBy = groups.flatMap(({ name, configuredName }) => {
      const found = [name, configuredName].find((each) => throttled.includes(each));
      return found === undefined ? [] : [found];
    });
    const decision = { groups: groups.map(({ name }) => name), throttledBy };
    if (throttledBy.some((name) => exhausted.includes(name))) return { ...decision, action: "reject" };
    const probability = probabilityOf(groups, this.#rules.probabilities);
    if (randomUnit < probability) return { ...decision, action: "keep" };
    return { ...decision, action: keepStripped ? "strip" : "drop" };
  }
}

/**
 * Returns the sampling probability for a series that belongs to `groups`. This is the lowest
 * probability configured for any of the groups, or 1 if none is configured.
 *
 * Groups with fixed names take precedence. We fall back to groups with templated names only if none
 * of the fixed-name groups has a probability.
 *
 * @remarks The order of the groups does not matter.
 */
export function probabilityOf(
  groups: readonly UsageGroup[],
  probabilities: Readonly<Record<string, number>>,
): number {
  const lowest = { static: Infinity, templated: Infinity };
  for (const { name, configuredName } of groups) {
    const probability = ownValue(probabilities, name) ?? ownValue(probabilities, configuredName);
    if (probability === undefined) continue;
    const kind = name === configuredName ? "static" : "templated";
    lowest[kind] = Math.min(lowest[kind], probability);
  }
  const found = lowest.static === Infinity ? lowest.templated : lowest.static;
  return found === Infinity ? 1 : found;
}

/**
 * Looks up `name` while ignoring inherited properties. Tenants choose their own group names, so a
 * group could be called `constructor`.
 */
function ownValue(values: Readonly<Record<string, number>>, name: string): number | undefined {
  return Object.hasOwn(values, name) ? values[name] : undefined;
}

/**
 * The quota and sampling rules of a tenant's usage groups (configured sets of series), as plain
 * data that can be sent to a worker thread.
 */
export interface MeteringTask {
  readonly rules: MeteringRules;
  /** The seed for sampling decisions. We draw one random number for each profile. */
  readonly seed: number;
}

/** A cache of compiled metering rules, keyed by the JSON of the rules. */
const compiled = new Map<string, MeteringEvaluator>();
const MAX_COMPILED = 1000;

/**
 * Returns a function that applies the task's metering rules to a series. Each call to it
 * draws a new random number for its sampling decision.
 */
export function evaluatorOf({ rules, seed }: MeteringTask): SeriesEvaluator {
  const random = seededRandom(seed);
  const evaluator = compiledEvaluator(rules);
  return (labels) => evaluator.evaluate(labels, random.next());
}

function compiledEvaluator(rules: MeteringRules): MeteringEvaluator {
  const key = JSON.stringify(rules);
  let evaluator = compiled.get(key);
  if (!evaluator) {
    if (compiled.size >= MAX_COMPILED) compiled.clear();
    compiled.set(key, (evaluator = new MeteringEvaluator(rules)));
  }
  return evaluator;
}

/** A set of a tenant's series whose bytes are counted, limited and sampled together. */
export interface UsageGroup {
  /** The name with its placeholders expanded, such as `team/shop` for `team/${labels.team}`. */
  readonly name: string;
  /** The group's name as configured, before any placeholders are expanded. */
  readonly configuredName: string;
}

interface Rule {
  readonly configuredName: string;
  readonly template: LabelTemplate;
  readonly matchers: readonly Matcher[];
}

/** The compiled usage groups of a tenant. */
export class UsageGroups {
  readonly #rules: readonly Rule[];

  /**
   * Parses the name template and the selector of each group.
   *
   * @param selectors - the label selectors, keyed by group name. The selectors have already been
   *   validated as part of the tenant's limits.
   */
  constructor(selectors: Readonly<Record<string, string>>) {
    this.#rules = Object.entries(selectors).map(([configuredName, selector]) => ({
      configuredName,
      template: parseLabelTemplate(configuredName),
      matchers: parseSelector(selector),
    }));
  }

  /**
   * Returns the groups that a series belongs to, in the order they were configured.
   *
   * @remarks Matching is stricter than in queries, because the label must be present. For example,
   *   `{pod!="a"}` does not match a series that has no `pod` label.
   */
  of(labels: readonly Label[]): UsageGroup[] {
    const values = new Map(labels.map(({ name, value }) => [name, value]));
    const groups: UsageGroup[] = [];
    for (const { configuredName, template, matchers } of this.#rules) {
      if (!matchers.every((matcher) => matchesPresent(matcher, values))) continue;
      const name = template.expand(labels);
      if (name !== undefined) groups.push({ name, configuredName });
    }
    return groups;
  }
}

function matchesPresent(matcher: Matcher, values: ReadonlyMap<string, string>): boolean {
  const value = values.get(matcher.name);
  return value !== undefined && matcher.matches(value);
}
