import { limitLabelValues, type Labels } from "@hearth/labels";
import type { SampleSeries } from "./sample-attributes.ts";
import type { ScopeLabels } from "./scope-labels.ts";

export interface LimitOptions {
  readonly scope: ScopeLabels;
  readonly profileName: string;
  readonly maxValues: number;
  /** Whether relabeling ignores the labels of samples. */
  readonly hasOnlyBuiltInRules: boolean;
}

export interface LimitedSeries {
  /** The interned labels of each series. They are undefined if the tenant's rules drop it. */
  readonly labels: ReadonlyMap<SampleSeries, Labels | undefined>;
  /** The names of the labels that had too many values. */
  readonly names: readonly string[];
}

/**
 * Builds the labels of one profile's series, and limits the number of values of each label. A
 * tenant's relabeling rules must see the real values. Without such rules we limit first, which
 * leaves fewer sets to build.
 *
 * @param weights - the total value of each series.
 * @throws {RejectedProfile} if the tenant's rules reject a label set.
 */
export function limitSeries(
  weights: ReadonlyMap<SampleSeries, number>,
  options: LimitOptions,
): LimitedSeries {
  const { scope, profileName, maxValues, hasOnlyBuiltInRules } = options;
  const all = [...weights.keys()];
  const given = all.map((series) =>
    hasOnlyBuiltInRules ? scope.ownLabels(series) : (scope.labels(profileName, series) ?? []),
  );
  const { sets, names } = limitLabelValues(given, maxValues, () => [...weights.values()]);
  const merged = new Map<Labels, SampleSeries>();
  const labelsOf = (series: SampleSeries, index: number): Labels | undefined => {
    const set = sets[index]!;
    if (set === given[index]) return scope.labels(profileName, series);
    if (!hasOnlyBuiltInRules) return set;
    if (!merged.has(set))
      merged.set(set, { ...series, attributes: set.map(({ name, value }) => ({ key: name, value })) });
    return scope.labels(profileName, merged.get(set)!);
  };
  return { labels: new Map(all.map((series, index) => [series, labelsOf(series, index)])), names };
}
