import type { Label } from "@hearth/labels";
import { UsageGroups, type UsageGroup } from "./usage-groups.ts";

/**
 * How a tenant's usage groups affect its series: which groups count a series, whether a group is
 * over its quota, and which share of its profiles is kept. This is plain data for worker threads,
 * since all labels of a series are only known there.
 *
 * Names of groups may contain labels. Such a group can be referred to by its expanded name or by
 * its configured one: see {@link UsageGroup}.
 */
export interface UsageRules {
  /** Selectors by configured name. */
  readonly groups: Readonly<Record<string, string>>;
  /** Share of profiles to keep, `0 <= probability <= 1`, by expanded or configured name. */
  readonly probabilities: Readonly<Record<string, number>>;
  /** Groups over their quota, by expanded or configured name. */
  readonly throttled: readonly string[];
  /** Throttled groups whose profiles are all refused at the moment. */
  readonly exhausted: readonly string[];
  /** Whether to keep the totals of profiles that sampling drops. */
  readonly keepStripped: boolean;
}

/**
 * Marks profiles reduced to their totals. Queries ignore them unless the tenant wants them
 * included.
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
  /** The groups over their quota, as named in {@link UsageRules.throttled}. */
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

  /** @param randomUnit - uniform in `[0, 1)`. It decides whether the profile is in the sample. */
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
 * Returns the lowest probability of the groups, or 1 if none has one. Groups with labels in their
 * names only count if no other group has a probability.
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

/** Tenants choose the names, so one may be `constructor`. */
function ownValue(values: Readonly<Record<string, number>>, name: string): number | undefined {
  return Object.hasOwn(values, name) ? values[name] : undefined;
}
