import { instanceKey, sampleInstances } from "@hearth/analysis/usage";
import { PROFILE_TYPE_LABEL } from "@hearth/block";
import { InvalidArgumentError } from "@hearth/errors";
import { type Label, type Labels, labelsOf, type SeriesIndex } from "@hearth/labels";
import { identifyingLabels } from "@hearth/labels/identity";
import type { UsageQuery } from "@hearth/proto/hearth/query/v1";

/** The limit on the groups per value of the first label, such as the versions of one service. */
export const MAX_SUBGROUPS = 200;

/** The limit on the number of time steps in all groups together. A step takes 16 bytes. */
const MAX_REPORTED_STEPS = 4_000_000;

/** @throws {InvalidArgumentError} if the report would be too large with this many groups. */
export function checkGroupCount(count: number, { stepCount, groupBy }: UsageQuery): void {
  if (count * stepCount <= MAX_REPORTED_STEPS) return;
  throw new InvalidArgumentError(
    `too many combinations of ${groupBy.join(", ")}: count=${count} ` +
      `limit=${Math.floor(MAX_REPORTED_STEPS / stepCount)}; narrow the label selector`,
  );
}

/** Returns the labels to group by if a value of the first label has too many subgroups. */
export function mainLabels(groupBy: readonly string[]): string[] {
  return groupBy.filter((name, i) => i === 0 || name === PROFILE_TYPE_LABEL);
}

/**
 * Groups series by the values of some labels. If one value of the first label has too many groups,
 * those of the same profile type are combined. One service that puts an ID into its version label
 * therefore cannot make a query over all services exceed its limit.
 *
 * @returns the groups, each keyed by its labels as a JSON object.
 */
export function groupSeries<Series extends { readonly labels: Labels }>(
  series: readonly Series[],
  groupBy: readonly string[],
): Map<string, Series[]> {
  const kept = mainLabels(groupBy);
  return new Map(
    [...byLabels(series, kept).values()].flatMap((members) => {
      const subgroups = byLabels(members, groupBy);
      return subgroups.size > MAX_SUBGROUPS ? [...byLabels(members, kept)] : [...subgroups];
    }),
  );
}

function byLabels<Series extends { readonly labels: Labels }>(
  series: readonly Series[],
  names: readonly string[],
): Map<string, Series[]> {
  // Many series share one array of labels, whose key is then only worked out once.
  const keys = new Map<Labels, string>();
  return Map.groupBy(series, ({ labels }) => {
    if (!keys.has(labels)) {
      const named = labels.filter(({ name }) => names.includes(name));
      keys.set(labels, JSON.stringify(Object.fromEntries(named.map(({ name, value }) => [name, value]))));
    }
    return keys.get(labels)!;
  });
}

/**
 * Groups series by instance. A group has the labels that all of its series have in common, so
 * `region` stays, while `endpoint` and `request_id` go.
 */
export class InstanceGroups {
  readonly #common = new Map<string, Label[]>();

  /**
   * Returns a function that gives each series the labels of its group. The group's series share
   * that array, and later calls remove the labels on which they differ.
   */
  labeler(index: SeriesIndex): (position: number) => Labels {
    const names = index.columns.map(({ name }) => name).filter((name) => !name.startsWith("__"));
    const identifying = identifyingLabels(names);
    return (position) => {
      const key = JSON.stringify(labelsOf(index, position, identifying));
      if (!this.#common.has(key)) this.#common.set(key, [...labelsOf(index, position, names)]);
      const common = this.#common.get(key)!;
      const own = recordOf(labelsOf(index, position));
      common.splice(0, Infinity, ...common.filter(({ name, value }) => own[name] === value));
      return common;
    };
  }

  /**
   * Returns the groups, or a subset if there are many, each keyed by its labels as a JSON object.
   */
  group<Series extends { readonly labels: Labels }>(series: readonly Series[]): Map<string, Series[]> {
    const groups = Map.groupBy(series, ({ labels }) => labels);
    const sampled = sampleInstances(groups, ([labels]) => instanceKey(recordOf(labels)));
    return new Map(sampled.map(([labels, own]) => [JSON.stringify(recordOf(labels)), own]));
  }
}

function recordOf(labels: Labels): Record<string, string> {
  return Object.fromEntries(labels.map(({ name, value }) => [name, value]));
}
