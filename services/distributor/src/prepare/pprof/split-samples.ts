import { shorten } from "@hearth/errors";
import {
  fitLabels,
  formatLabels,
  isLabelViolation,
  labelSet,
  labelValue,
  limitLabelValues,
  sanitizeLabels,
  sortLabels,
  validateLabels,
  type FittedLabels,
  type Label,
  type Labels,
  type LimitedSets,
} from "@hearth/labels";
import { OVERFLOW_VALUE } from "@hearth/labels/identity";
import { seriesKey, withoutReplacedLabels } from "@hearth/profile";

import { ExpansionBudget } from "./expansion-budget.ts";
import type { PrepareLimits, Relabeling } from "./prepare-input.ts";
import { ProfileRejectedError } from "./prepared-profile.ts";

/** A group of samples that share a label set. */
export interface LabelGroup {
  readonly labels: Labels;
  /** The positions of this group's samples in `SplitInput.setOf`, in ascending order. */
  readonly positions: Uint32Array;
}

export interface SplitSamples {
  readonly groups: readonly LabelGroup[];
  /** The number of samples dropped by relabeling rules. */
  readonly droppedSamples: number;
  /** The number of sample labels whose value was truncated, counted once per distinct label set. */
  readonly truncatedLabels: number;
  /** The number of sample labels that were removed, counted once per distinct label set. */
  readonly droppedLabels: number;
  /** The names of the sample labels that had too many values. */
  readonly limitedLabels: readonly string[];
}

export interface SplitInput {
  /** The profile's own labels, sorted and without duplicate names. */
  readonly labels: Labels;
  /** For each sample to be split, the index of its labels in `sets`. */
  readonly setOf: Uint32Array;
  readonly sets: readonly (readonly Label[])[];
  /** Returns the weight of each entry in `sets`, which measures its share of the profile. */
  readonly weigh: () => ArrayLike<number>;
  readonly relabeling: Relabeling;
  readonly limits: PrepareLimits;
}

/** A group whose samples are still being counted. */
interface OpenGroup {
  readonly labels: Labels;
  sampleCount: number;
}

/** A sentinel value that marks a label set as dropped by the relabeling rules. */
const DROPPED = 0xff_ff_ff_ff;

/**
 * Groups samples by their labels. Each sample's labels are combined with the profile's labels, and
 * the profile's value wins if a name appears in both. We then apply the tenant's relabeling rules
 * and merge any label sets that have become equal. Sample labels that exceed a limit are truncated
 * or removed. A label with too many values keeps those with the largest share of the profile.
 *
 * @throws {ProfileRejectedError} if the profile's own labels violate a rule.
 */
export function splitSamples(input: SplitInput): SplitSamples {
  const labeler = new SeriesLabeler(input);
  const { sets, names: limitedLabels } = labelAndLimit(input, labeler);
  const groups: OpenGroup[] = [];
  const groupByKey = new Map<string, number>();
  const groupOfSet = mapDistinct(sets, (labels) => {
    if (labels.length === 0) return DROPPED;
    const key = seriesKey(labels);
    const known = groupByKey.get(key);
    if (known !== undefined) return known;
    groupByKey.set(key, groups.length);
    return groups.push({ labels, sampleCount: 0 }) - 1;
  });
  const { truncatedLabels, droppedLabels } = labeler;
  return { ...collect(groups, groupOfSet, input.setOf), truncatedLabels, droppedLabels, limitedLabels };
}

/**
 * Builds the series labels of each set, and limits the number of values per label. A tenant's
 * relabeling rules must see the original values, since a rule may drop or shorten them. Without
 * such rules we limit the values first, which leaves far fewer sets to build and validate.
 */
function labelAndLimit(
  { labels, sets, weigh, relabeling, limits }: SplitInput,
  labeler: SeriesLabeler,
): LimitedSets {
  const limit = (all: readonly Labels[]): LimitedSets =>
    limitLabelValues(all, limits.maxSampleLabelValues, weigh);
  if (!relabeling.isBuiltIn) return limit(sets.map((set) => labeler.labelsOf(set)));
  const usedNames = new Set(labels.map(({ name }) => name));
  const limited = limit(sets.map((set) => set.filter(({ name }) => !usedNames.has(name))));
  return { ...limited, sets: mapDistinct(limited.sets, (set) => labeler.labelsOf(set)) };
}

/** Works like `map`, but converts an array that occurs several times only once. */
function mapDistinct<T>(sets: readonly Labels[], convert: (set: Labels) => T): T[] {
  const results = new Map(Array.from(new Set(sets), (set) => [set, convert(set)]));
  return sets.map((set) => results.get(set)!);
}

/** Turns the labels of a profile's samples into the labels of their series. */
class SeriesLabeler {
  truncatedLabels = 0;
  droppedLabels = 0;
  readonly #input: SplitInput;
  readonly #budget = new ExpansionBudget();
  /** The profile's own labels after relabeling. */
  readonly #relabeled: Labels;
  /** The names of the profile's own labels, before and after relabeling. */
  readonly #profileNames: ReadonlySet<string>;

  constructor(input: SplitInput) {
    const { labels, relabeling } = input;
    this.#input = input;
    this.#relabeled = relabeling.series?.(labels) ?? labels;
    this.#profileNames = new Set([...labels, ...this.#relabeled].map(({ name }) => name));
  }

  /** Returns no labels if the relabeling rules drop the samples. */
  labelsOf(set: readonly Label[]): Labels {
    const { labels, relabeling, limits } = this.#input;
    const relabeled =
      relabeling.series === undefined || relabeling.isBuiltIn
        ? joinLabels(this.#relabeled, set)
        : relabeling.series(joinLabels(labels, set));
    if (relabeled === undefined || relabeled.length === 0) return [];
    const fitted = fitSampleLabels(relabeled, this.#profileNames, limits);
    this.truncatedLabels += fitted.truncatedCount;
    this.droppedLabels += fitted.droppedCount;
    const checked = checkLabels(fitted.labels, limits);
    this.#budget.addSeries(checked);
    return checked;
  }
}

/**
 * Truncates or removes sample labels to fit the tenant's limits.
 *
 * @param fixed - the names of the labels to leave unchanged, because they did not come from a
 *   sample.
 */
export function fitSampleLabels(
  labels: Labels,
  fixed: ReadonlySet<string>,
  limits: PrepareLimits,
): FittedLabels {
  return fitLabels(labels, { fixed, limits: limits.labels, isSanitized: !limits.disableLabelSanitization });
}

function joinLabels(labels: Labels, sampleLabels: readonly Label[]): Labels {
  // If a name appears twice, `labelSet` keeps the first occurrence. The profile's labels therefore
  // take precedence over the sample's labels.
  return sampleLabels.length === 0 ? labels : labelSet([...labels, ...sampleLabels]);
}

function collect(
  groups: readonly OpenGroup[],
  groupOfSet: readonly number[],
  setOf: Uint32Array,
): Pick<SplitSamples, "groups" | "droppedSamples"> {
  let droppedSamples = 0;
  for (const set of setOf) {
    const group = groupOfSet[set]!;
    if (group === DROPPED) droppedSamples++;
    else groups[group]!.sampleCount++;
  }
  const positions = groups.map(({ sampleCount }) => new Uint32Array(sampleCount));
  const next = new Uint32Array(groups.length);
  for (let position = 0; position < setOf.length; position++) {
    const group = groupOfSet[setOf[position]!]!;
    if (group !== DROPPED) positions[group]![next[group]!++] = position;
  }
  return {
    groups: groups.map(({ labels }, group) => ({ labels, positions: positions[group]! })),
    droppedSamples,
  };
}

/**
 * Validates and normalizes labels that came from a client or from relabeling rules. We sort the
 * labels and, unless the tenant has opted out, sanitize them. We also remove any labels that would
 * be overwritten when the profile is stored.
 *
 * @param labels - the labels to check, which may be unsorted and contain duplicate names.
 * @throws {ProfileRejectedError} if a label violates a rule.
 */
export function checkLabels(labels: readonly Label[], limits: PrepareLimits): Labels {
  const sorted = sortLabels(labels);
  const violation = validateLabels(sorted, limits.labels);
  if (violation !== undefined) throw new ProfileRejectedError(violation);
  if (limits.disableLabelSanitization) return withoutReplacedLabels(sorted);
  const sanitized = sanitizeLabels(sorted);
  if (isLabelViolation(sanitized)) throw new ProfileRejectedError(sanitized);
  return withoutReplacedLabels(sanitized);
}

/**
 * Checks that no label name is repeated, since relabeling rules would see only one of the values.
 *
 * @param labels - the labels to check, sorted by name.
 * @throws {ProfileRejectedError} if a name is repeated.
 */
export function checkDistinctNames(labels: readonly Label[]): void {
  const repeated = labels.find(({ name }, index) => name === labels[index - 1]?.name);
  if (repeated === undefined) return;
  throw new ProfileRejectedError({
    reason: "duplicate_label_names",
    problem: `profile with labels '${formatLabels(labels)}' has duplicate label name: '${shorten(repeated.name)}'`,
    remedy: "send each name once",
  });
}

/** Partitions label groups by their `service_name` label, in order of first appearance. */
export function groupByService<G extends { readonly labels: Labels }>(
  groups: readonly G[],
): Map<string, G[]> {
  return Map.groupBy(groups, ({ labels }) => labelValue(labels, "service_name"));
}

const MAX_WARNED_LABELS = 5;

/** Returns a warning that names the sample labels with too many values, if there are any. */
export function limitWarnings(names: readonly string[]): string[] {
  if (names.length === 0) return [];
  const listed = names
    .toSorted()
    .slice(0, MAX_WARNED_LABELS)
    .map((name) => shorten(name));
  return [
    `sample labels have too many values: ${listed.join(", ")}${names.length > MAX_WARNED_LABELS ? " and more" : ""}; ` +
      `all but the heaviest were stored as ${OVERFLOW_VALUE} (-validation.max-sample-label-values)`,
  ];
}
