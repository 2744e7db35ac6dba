import {
  fingerprint,
  formatProfileType,
  FORMER_CPU_NAME,
  labelValue,
  REPLACED_NAME_LABEL,
  STORED_CPU_NAME,
  storedLabels,
  type Labels,
} from "@hearth/labels";

import type { Series } from "./profile-columns.ts";

export interface TypeAndUnit {
  readonly type: string;
  readonly unit: string;
}

/** Describes what the samples of a series measure. */
export interface SeriesType {
  readonly sampleType: TypeAndUnit;
  /**
   * The type and unit of the sampling period. If this is undefined, the last two components of the
   * profile type are left empty.
   */
  readonly periodType: TypeAndUnit | undefined;
}

export interface SeriesLabelRules {
  /**
   * Whether to rename a `wall` profile to `process_cpu` if its sample type is `cpu`. This default
   * relabeling rule exists because Node.js agents report CPU time inside their `wall` profiles. The
   * original name is kept in the `__name_replaced__` label.
   */
  readonly renameWallCpu: boolean;
}

/** Labels that {@link seriesOf} overwrites or removes. */
const REPLACED: ReadonlySet<string> = new Set([
  "__profile_type__",
  "__service_name__",
  "__type__",
  "__unit__",
  "__period_type__",
  "__period_unit__",
  "__delta__",
]);

/**
 * Removes the labels that {@link seriesOf} overwrites or deletes. Call this before grouping samples
 * by their labels. Otherwise, groups that differ only in the removed labels would become separate
 * rows in the same series, and all but the first row would be dropped like a retried push.
 */
export function withoutReplacedLabels(labels: Labels): Labels {
  return labels.some(({ name }) => REPLACED.has(name))
    ? labels.filter(({ name }) => !REPLACED.has(name))
    : labels;
}

/**
 * Builds the series for a label set and a sample type, by adding the labels that describe the
 * profile type and removing `__delta__`. The resulting labels are in storage order:
 * `__profile_type__` first, then `__service_name__`, and then the rest, sorted bytewise by name.
 *
 * @param labels - the profile's labels, whose names must be unique. Any existing profile type
 *   labels are overwritten.
 */
export function seriesOf(labels: Labels, type: SeriesType, rules: SeriesLabelRules): Series {
  const stored = withTypeLabels(labels, type, rules);
  return { labels: stored, fingerprint: fingerprint(stored) };
}

function withTypeLabels(
  labels: Labels,
  { sampleType, periodType }: SeriesType,
  rules: SeriesLabelRules,
): Labels {
  const sentName = labelValue(labels, "__name__");
  const isRenamed = rules.renameWallCpu && sentName === FORMER_CPU_NAME && sampleType.type === "cpu";
  const name = isRenamed ? STORED_CPU_NAME : sentName;
  const period = periodType ?? { type: "", unit: "" };
  const profileType = formatProfileType({
    name,
    sampleType: sampleType.type,
    sampleUnit: sampleType.unit,
    periodType: period.type,
    periodUnit: period.unit,
  });
  // These are nearly in storage order, which makes sorting cheap. The first label of a name wins.
  return storedLabels([
    { name: "__profile_type__", value: profileType },
    { name: "__service_name__", value: labelValue(labels, "service_name") },
    { name: "__name__", value: name },
    { name: REPLACED_NAME_LABEL, value: isRenamed ? FORMER_CPU_NAME : "" },
    { name: "__period_type__", value: period.type },
    { name: "__period_unit__", value: period.unit },
    { name: "__type__", value: sampleType.type },
    { name: "__unit__", value: sampleType.unit },
    ...labels.filter((label) => label.name !== "__name__" && !REPLACED.has(label.name)),
  ]);
}

/**
 * Returns a string key that uniquely identifies a label set. Sorting by these keys is equivalent to
 * comparing the UTF-8 bytes of each label's name and value in turn.
 */
export function seriesKey(labels: Labels): string {
  let text = "";
  for (const { name, value } of labels) text += `${name}\u0000${value}\u0000`;
  if (Buffer.byteLength(text) === text.length) return text;
  // Turn each UTF-8 byte into one Latin-1 character, so that JavaScript's string comparison orders
  // the keys bytewise.
  return Buffer.from(text, "utf8").toString("latin1");
}
