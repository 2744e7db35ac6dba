import { compareBytes, compareLabels, type Label, LabelSetKeys } from "@hearth/labels";
import { type ResponseLimit, sizeOf } from "@hearth/runtime";

/** Deduplicates and sorts label sets. The labels within each set are sorted by name. */
export function distinctLabelSets(sets: Iterable<readonly Label[]>, limit: ResponseLimit): Label[][] {
  const keys = new LabelSetKeys();
  const byKey = new Map<string, Label[]>();
  let sizeBytes = 0;
  for (const set of sets) {
    const sorted = set
      .map(({ name, value }) => ({ name, value }))
      .sort((a, b) => compareBytes(a.name, b.name));
    const key = keys.of(sorted);
    if (byKey.has(key)) continue;
    limit.check((sizeBytes += sizeOf(sorted)));
    byKey.set(key, sorted);
  }
  return [...byKey.values()].sort(compareLabels);
}

/**
 * Copies a message's labels into plain objects, dropping protobuf bookkeeping fields such as
 * `$typeName`.
 */
export function labelsOf({ labels }: { readonly labels: readonly Label[] }): Label[] {
  return labels.map(({ name, value }) => ({ name, value }));
}

/** Returns a string that uniquely identifies a list of labels, for use as a map key. */
export function labelKey(labels: readonly Label[]): string {
  return JSON.stringify(labels.map(({ name, value }) => [name, value]));
}
