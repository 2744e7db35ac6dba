import { instanceKey, sampleInstances } from "@hearth/analysis/usage";
import { PLACE_LABELS, PROFILE_TYPE_LABEL } from "@hearth/block";
import { InvalidArgumentError } from "@hearth/errors";
import { type Label, type Labels, labelsOf, type SeriesIndex } from "@hearth/labels";
import { identifyingLabels } from "@hearth/labels/identity";
import type { UsageQuery } from "@hearth/proto/hearth/query/v1";

/** The limit on the groups per value of the first label, such as the versions of one service. */
export const MAX_SUBGROUPS = 200;

/** The limit on the number of time steps in all groups together. A step takes 16 bytes. */
const MAX_REPORTED_STEPS = 4_000_000;

/** The limit on the instances or endpoints that are reported for one service and profile type. */
const MAX_PLACES = 1000;

/**
 * Decides which instances and endpoints (places) get a group of their own. The others are summed
 * without the labels of their place. So totals stay exact, and places never make a query fail.
 */
export class PlaceQuota {
  /** The labels to group by, without those of places. */
  readonly baseLabels: readonly string[];
  readonly #mainLabels: readonly string[];
  readonly #admitted = new Map<string, Set<string>>();
  #leftCount: number;

  constructor({ groupBy, stepCount }: Pick<UsageQuery, "groupBy" | "stepCount">) {
    const ofPlaces = new Set(Object.values(PLACE_LABELS).flat());
    this.baseLabels = groupBy.filter((name, i) => i === 0 || !ofPlaces.has(name));
    this.#mainLabels = mainLabels(groupBy);
    this.#leftCount = Math.floor(MAX_REPORTED_STEPS / 2 / stepCount);
  }

  /** Tells whether the group with these labels has a place, and may be reported with it. */
  admits(labels: Labels): boolean {
    if (labels.every(({ name }) => this.baseLabels.includes(name))) return false;
    const main = JSON.stringify(labels.filter(({ name }) => this.#mainLabels.includes(name)));
    const places = this.#admitted.get(main) ?? this.#admitted.set(main, new Set()).get(main)!;
    const key = JSON.stringify(labels);
    if (places.has(key)) return true;
    if (places.size === MAX_PLACES || this.#leftCount === 0) return false;
    places.add(key);
    this.#leftCount--;
    return true;
  }

  /** Like {@link groupSeries}. Places are admitted in the `order` of their series. */
  group<Series extends { readonly labels: Labels }>(
    series: readonly Series[],
    order: (a: Series, b: Series) => number,
  ): Map<string, Series[]> {
    // The series of a group share one array of labels.
    const groups = Map.groupBy(series.toSorted(order), ({ labels }) => labels);
    for (const labels of groups.keys()) if (!this.admits(labels)) groups.delete(labels);
    const others = series.filter(({ labels }) => !groups.has(labels));
    return new Map([
      ...Array.from(groups, ([labels, own]) => [JSON.stringify(recordOf(labels)), own] as const),
      ...groupSeries(others, this.baseLabels),
    ]);
  }
}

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
