import { compareBytes, compareLabels, type Label } from "@hearth/labels";

/** Deduplicates and sorts label sets. The labels within each set are sorted by name. */
export function distinctLabelSets(sets: readonly (readonly Label[])[]): Label[][] {
  const byKey = new Map<string, Label[]>();
  for (const set of sets) {
    const sorted = set
      .map(({ name, value }) => ({ name, value }))
      .sort((a, b) => compareBytes(a.name, b.name));
    byKey.set(labelKey(sorted), sorted);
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
