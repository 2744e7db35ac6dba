import type { LabelSet } from "./leaf-request.ts";

/** The limit on the groups per value of the first label, such as the versions of one service. */
const MAX_SUBGROUPS = 200;

/**
 * Groups series by the values of some labels. If one value of the first label has too many groups,
 * they are combined. One service that puts an ID into its version label therefore cannot make a
 * query over all services exceed its limit.
 *
 * @returns the groups, each keyed by its labels as a JSON object.
 */
export function groupSeries<Series extends { readonly labels: LabelSet }>(
  series: readonly Series[],
  groupBy: readonly string[],
): Map<string, Series[]> {
  return new Map(
    [...byLabels(series, groupBy.slice(0, 1))].flatMap(([key, members]) => {
      const subgroups = byLabels(members, groupBy);
      return subgroups.size > MAX_SUBGROUPS ? [[key, members] as const] : [...subgroups];
    }),
  );
}

function byLabels<Series extends { readonly labels: LabelSet }>(
  series: readonly Series[],
  names: readonly string[],
): Map<string, Series[]> {
  return Map.groupBy(series, ({ labels }) =>
    JSON.stringify(
      Object.fromEntries(
        labels.filter(({ name }) => names.includes(name)).map(({ name, value }) => [name, value]),
      ),
    ),
  );
}
