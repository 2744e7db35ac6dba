import {
  fingerprint,
  formatProfileType,
  FORMER_CPU_NAME,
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
 * rows in the same series, and all but the first row would be dropped as duplicates.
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
  const values = new Map(labels.map(({ name, value }) => [name, value]));
  if (rules.renameWallCpu && values.get("__name__") === FORMER_CPU_NAME && sampleType.type === "cpu") {
    values.set("__name__", STORED_CPU_NAME).set(REPLACED_NAME_LABEL, FORMER_CPU_NAME);
  }
  const period = periodType ?? { type: "", unit: "" };
  const profileType = formatProfileType({
    name: values.get("__name__") ?? "",
    sampleType: sampleType.type,
    sampleUnit: sampleType.unit,
    periodType: period.type,
    periodUnit: period.unit,
  });
  values.set("__profile_type__", profileType);
  values.set("__service_name__", values.get("service_name") ?? "");
  values.set("__type__", sampleType.type).set("__unit__", sampleType.unit);
  values.set("__period_type__", period.type).set("__period_unit__", period.unit);
  values.delete("__delta__");
  return storedLabels(Array.from(values, ([name, value]) => ({ name, value })));
}
