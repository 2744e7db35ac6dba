import { paragraph, table, value, type Block, type Report, type Text } from "./report.ts";
import { NoDataError, quote, quoteIfNeeded, suggest } from "./sources/errors.ts";
import type { LabelAmount, LabelBreakdown, Source } from "./sources/source.ts";
import { NO_VALUE } from "./text/names.ts";
import { formatShare } from "./text/numbers.ts";
import { withoutRedundantLabels } from "./text/redundant-labels.ts";

/** The number of values that the overview shows for each label. */
const PREVIEW_VALUES = 3;

/**
 * Splits profiles by the values of one label. Without a label, it lists the largest values of every
 * label.
 *
 * @throws {NoDataError} if the profiles lack the label.
 */
export async function reportLabels(
  source: Source,
  { label, limit }: { readonly label?: string | undefined; readonly limit: number },
): Promise<Report> {
  const all = await source.labels();
  const chosen = all.find(({ name }) => name === label);
  if (label !== undefined && !chosen) {
    const names = all.map(({ name }) => name);
    throw new NoDataError(`${quote(source.name)} has no label ${quote(label)}${suggest(label, names)}`);
  }
  const labels = (chosen ? [chosen] : withoutRedundantLabels(all)).map((each) => ({
    ...each,
    values: each.values.slice(0, limit),
  }));
  return {
    blocks: [paragraph(source.caption), chosen ? valueTable(source, labels[0]!) : overview(labels, limit)],
    link: source.link({ by: label }),
    data: { ...source.jsonFields, labels },
  };
}

function valueTable({ type }: Source, { name, values, valueCount }: LabelBreakdown): Block {
  const rows = values.map((each) => {
    const { share, level, total } = each;
    // Only a server's profiles have a level: a rate, or a gauge's mean per instance.
    const amount = level === undefined ? type.formatTotal(total) : type.formatLevel(level);
    return { cells: [formatShare(share), amount, nameOf(each)], share };
  });
  return table("value", [">Share", `>${type.name}`, quoteIfNeeded(name)], rows, valueCount);
}

function overview(labels: readonly LabelBreakdown[], limit: number): Block {
  if (labels.length === 0) return paragraph("The samples have no labels.");
  // A label with one value explains nothing, so those come last.
  const sorted = labels.toSorted((a, b) => Number(b.valueCount > 1) - Number(a.valueCount > 1));
  const rows = sorted.slice(0, limit).map(({ name, values, valueCount }) => {
    const preview = values
      .slice(0, PREVIEW_VALUES)
      .map((each, index) => [
        index > 0 ? ", " : "",
        nameOf(each),
        valueCount > 1 ? ` ${formatShare(each.share)}` : "",
      ]);
    return { cells: [value(name), String(valueCount), preview] };
  });
  return table("label", ["Label", ">Values", "Largest"], rows, labels.length);
}

function nameOf(amount: LabelAmount): Text {
  return amount.value === "" ? NO_VALUE : value(amount.value);
}
