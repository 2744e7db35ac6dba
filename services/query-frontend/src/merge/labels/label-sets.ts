import { compareLabels, type Label } from "@hearth/labels";
import { decodeLabelSets, LabelSetTable } from "@hearth/labels/sets";
import { SeriesReportSchema } from "@hearth/proto/hearth/query/v1";
import type { ResponseLimit } from "@hearth/runtime";

/** Yields the label sets of encoded `SeriesReport` messages, one at a time. */
export function* reportedLabelSets(reports: readonly Uint8Array[]): Generator<Label[]> {
  for (const report of reports) yield* decodeLabelSets(report, SeriesReportSchema.field.labelSets.number);
}

/**
 * Deduplicates and sorts label sets. The labels within each set must be sorted by name. Equal
 * labels are the same object in all sets.
 */
export function distinctLabelSets(sets: Iterable<Label[]>, limit: ResponseLimit): Label[][] {
  const table = new LabelSetTable();
  const numbers = new Set<number>();
  let sizeBytes = 0;
  for (const set of sets) {
    const number = table.numberOf(set);
    if (numbers.has(number)) continue;
    for (const { name, value } of set) sizeBytes += name.length + value.length;
    limit.check(sizeBytes);
    numbers.add(number);
  }
  return Array.from(numbers, (number) => table.labelsOf(number)).sort(compareLabels);
}

/** Returns a string that uniquely identifies a list of labels, for use as a map key. */
export function labelKey(labels: readonly Label[]): string {
  return JSON.stringify(labels.map(({ name, value }) => [name, value]));
}
