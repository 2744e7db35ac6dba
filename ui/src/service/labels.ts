import type { LabelTotals } from "@hearth/analysis";
import { VERSION_LABELS } from "@hearth/labels/identity";
import { isUserLabel, type Filter } from "@hearth/reports/text/filters";
import { compareNames } from "@hearth/reports/text/names";
import { withoutRedundantLabels } from "@hearth/reports/text/redundant-labels";

export interface LabelGroups {
  /** The labels that have several values, have a filter, or split the chart. */
  readonly varying: readonly LabelTotals[];
  readonly constant: readonly LabelTotals[];
}

/** Within each group, version labels come first, followed by the labels with the fewest values. */
export function groupLabels(
  labels: readonly LabelTotals[],
  filters: readonly Filter[],
  splitBy = "",
): LabelGroups {
  const rankOf = (label: LabelTotals): number => (VERSION_LABELS.includes(label.name) ? 0 : label.valueCount);
  const isChosen = (name: string): boolean =>
    name === splitBy || filters.some((filter) => filter.name === name);
  const distinct = withoutRedundantLabels(labels);
  const sorted = labels
    .filter((label) => isUserLabel(label.name) && (distinct.includes(label) || isChosen(label.name)))
    .sort((a, b) => rankOf(a) - rankOf(b) || compareNames(a.name, b.name));
  const { varying = [], constant = [] } = Object.groupBy(sorted, ({ name, valueCount }) =>
    valueCount > 1 || isChosen(name) ? "varying" : "constant",
  );
  return { varying, constant };
}

/**
 * Returns the label by which the chart is split, or "" for none. `by` is the URL parameter. Without
 * it, the chart is split by version if several versions ran.
 */
export function splitLabel(by: string, labels: readonly LabelTotals[]): string {
  if (by) return by === "none" ? "" : by;
  return versionsOf(labels)?.name ?? "";
}

/** Returns the version label, if several versions ran. */
export function versionsOf(labels: readonly LabelTotals[]): LabelTotals | undefined {
  return VERSION_LABELS.flatMap((name) =>
    labels.filter((label) => label.name === name && label.valueCount > 1),
  )[0];
}
