import { fingerprint, formatProfileType, storedLabels, type Labels } from "@hearth/labels";

import type { Series } from "./profile-columns.ts";

export interface TypeAndUnit {
  readonly type: string;
  readonly unit: string;
}

/** Describes what the samples of a series measure. */
export interface SeriesType {
  readonly sampleType: TypeAndUnit;
  /** If absent, the last two parts of the profile type are empty. */
  readonly periodType: TypeAndUnit | undefined;
}

export interface SeriesLabelRules {
  /**
   * Whether CPU time in a wall-time profile (`wall` with sample type `cpu`, as sent by Node.js
   * agents) is renamed to `process_cpu`, with the old name in `__name_replaced__`. This is one of
   * the default relabeling rules.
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
 * Removes labels that {@link seriesOf} replaces. Label sets that differ only in such labels belong
 * to the same series. If their samples were not combined into one row, all rows but one would be
 * dropped as duplicates.
 */
export function withoutReplacedLabels(labels: Labels): Labels {
  return labels.some(({ name }) => REPLACED.has(name))
    ? labels.filter(({ name }) => !REPLACED.has(name))
    : labels;
}

/**
 * Returns the series for one sample type of a label set. It has the labels of the profile type, but
 * not `__delta__`. Labels are in the stored order: `__profile_type__`, `__service_name__`, then by
 * the bytes of the name.
 *
 * @param labels - labels of the profile with distinct names. Labels of the profile type are
 * replaced.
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
  if (rules.renameWallCpu && values.get("__name__") === "wall" && sampleType.type === "cpu") {
    values.set("__name__", "process_cpu").set("__name_replaced__", "wall");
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
