import { PROFILE_TYPE_LABEL } from "@hearth/block";
import type { LabelSet } from "../../leaf/leaf-request.ts";

/** The limit on the groups per value of the first label, such as the versions of one service. */
const MAX_SUBGROUPS = 200;

/**
 * Groups series by the values of some labels. If one value of the first label has too many groups,
 * those of the same profile type are combined. One service that puts an ID into its version label
 * therefore cannot make a query over all services exceed its limit.
 *
 * @returns the groups, each keyed by its labels as a JSON object.
 */
export function groupSeries<Series extends { readonly labels: LabelSet }>(
  series: readonly Series[],
  groupBy: readonly string[],
): Map<string, Series[]> {
  const kept = groupBy.filter((name, i) => i === 0 || name === PROFILE_TYPE_LABEL);
  return new Map(
    [...byLabels(series, kept).values()].flatMap((members) => {
      const subgroups = byLabels(members, groupBy);
      return subgroups.size > MAX_SUBGROUPS ? [...byLabels(members, kept)] : [...subgroups];
    }),
  );
}

function byLabels<Series extends { readonly labels: LabelSet }>(
  series: readonly Series[],
  names: readonly string[],
): Map<string, Series[]> {
  // Many series share one array of labels, whose key is then only worked out once.
  const keys = new Map<LabelSet, string>();
  return Map.groupBy(series, ({ labels }) => {
    if (!keys.has(labels)) {
      const named = labels.filter(({ name }) => names.includes(name));
      keys.set(labels, JSON.stringify(Object.fromEntries(named.map(({ name, value }) => [name, value]))));
    }
    return keys.get(labels)!;
  });
}
