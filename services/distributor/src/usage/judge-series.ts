import type { Label } from "@hearth/labels";
import { UsageGroups, type UsageGroup } from "./usage-groups.ts";

/**
 * The rules for a tenant's usage groups: which series belong to each group, which groups are over
 * their quota, and what fraction of each group's profiles is kept. Only the worker threads know a
 * series' full label set, so the rules are plain data that can be sent to them.
 *
 * A group's name may contain label placeholders. Rules can refer to such a group by either its
 * expanded name or its configured name; see {@link UsageGroup}.
 */
export interface UsageRules {
  /** The label selector of each group, keyed by the group's configured name. */
  readonly groups: Readonly<Record<string, string>>;
  /**
   * The fraction of profiles to keep in each group, from 0 to 1 inclusive. The key is the group's
   * expanded or configured name.
   */
  readonly probabilities: Readonly<Record<string, number>>;
  /** The names (expanded or configured) of the groups that have exceeded their quota. */
  readonly throttled: readonly string[];
  /** The throttled groups for which every profile is currently refused. */
  readonly exhausted: readonly string[];
  /** Whether to still store a profile's totals when the profile is dropped by sampling. */
  readonly keepStripped: boolean;
}

/**
 * The label added to a profile when sampling keeps only its totals. Queries ignore such profiles
 * unless the tenant has opted to include them.
 */
export const SAMPLED_LABEL: Readonly<Record<string, string>> = { __sampled__: "true" };

export interface UsageVerdict {
  /**
   * Determines what happens to the profile: `strip` keeps only its totals, `drop` discards it
   * silently, `refuse` returns an error to the client.
   */
  readonly fate: "keep" | "strip" | "drop" | "refuse";
  /** Expanded names of the groups that the series belongs to. */
  readonly groups: readonly string[];
  /**
   * The over-quota groups that this series belongs to, named as they are in {@link
   * UsageRules.throttled}.
   */
  readonly throttledBy: readonly string[];
}

/** Decides what happens to a profile with these labels. */
export type SeriesJudge = (labels: readonly Label[]) => UsageVerdict;

/** The compiled {@link UsageRules} of a tenant. */
export class UsageJudge {
  readonly #rules: UsageRules;
  readonly #groups: UsageGroups;

  constructor(rules: UsageRules) {
    this.#rules = rules;
    this.#groups = new UsageGroups(rules.groups);
  }

  /**
   * Decides whether to keep, strip, drop or refuse a profile with the given labels.
   *
   * @param randomUnit - a uniform random number in `[0, 1)`, used for the sampling decision.
   */
  judge(labels: readonly Label[], randomUnit: number): UsageVerdict {
    const { throttled, exhausted, keepStripped } = this.#rules;
    const groups = this.#groups.of(labels);
    const throttledBy = groups.flatMap(({ name, configuredName }) => {
      const found = [name, configuredName].find((each) => throttled.includes(each));
      return found === undefined ? [] : [found];
    });
    const verdict = { groups: groups.map(({ name }) => name), throttledBy };
    if (throttledBy.some((name) => exhausted.includes(name))) return { ...verdict, fate: "refuse" };
    const probability = probabilityOf(groups, this.#rules.probabilities);
    if (randomUnit < probability) return { ...verdict, fate: "keep" };
    return { ...verdict, fate: keepStripped ? "strip" : "drop" };
  }
}

/**
 * Returns the sampling probability for a series that belongs to `groups`. This is the lowest
 * probability configured for any of the groups, or 1 if none is configured.
 *
 * Groups with fixed names take precedence: groups with templated names are considered only if no
 * group with a fixed name has a probability.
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
