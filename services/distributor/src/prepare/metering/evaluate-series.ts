import { withLabels, type Label, type Labels } from "@hearth/labels";
import { UsageGroups, type UsageGroup } from "./usage-groups.ts";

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
  /** The throttled groups that have no allowance left, so all their profiles are rejected. */
  readonly exhausted: readonly string[];
  /** Whether to keep a profile's totals when sampling drops the rest of the profile. */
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
