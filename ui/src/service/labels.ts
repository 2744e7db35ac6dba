import type { LabelTotals } from "@hearth/analysis";
import { VERSION_LABELS } from "@hearth/labels/identity";
import { isUserLabel, type Filter } from "@hearth/reports/text/filters";
import { compareNames } from "@hearth/reports/text/names";
import { withoutRedundantLabels } from "@hearth/reports/text/redundant-labels";

export interface LabelGroups {
  /** The labels that have several values, have a filter, or are asked for by a link. */
  readonly varying: readonly LabelTotals[];
  readonly constant: readonly LabelTotals[];
}

/**
 * Within each group, the label that a link asks for comes first. Version labels follow, and then the
 * labels with the fewest values.
 */
export function groupLabels(
  labels: readonly LabelTotals[],
  filters: readonly Filter[],
  linked = "",
): LabelGroups {
  const rankOf = (label: LabelTotals): number =>
    label.name === linked ? -1 : VERSION_LABELS.includes(label.name) ? 0 : label.valueCount;
  const isChosen = (name: string): boolean =>
    name === linked || filters.some((filter) => filter.name === name);
  const distinct = withoutRedundantLabels(labels);
  const sorted = labels
    .filter((label) => isUserLabel(label.name) && (distinct.includes(label) || isChosen(label.name)))
    .sort((a, b) => rankOf(a) - rankOf(b) || compareNames(a.name, b.name));
  const { varying = [], constant = [] } = Object.groupBy(sorted, ({ name, valueCount }) =>
    valueCount > 1 || isChosen(name) ? "varying" : "constant",
  );
  return { varying, constant };
}
