import { identifyingLabels } from "@hearth/labels/identity";

import { hashOf } from "../aggregates/aggregate-layout.ts";
import { type LabeledUsage, mergeUsage, type TimeGrid } from "./usage.ts";

type Labels = LabeledUsage["labels"];

/** This many instances show how a larger fleet is composed, to within a few percent. */
const MAX_INSTANCES = 512;

/** Returns a key that is the same for all series of one instance. */
export function instanceKey(labels: Labels): string {
  return JSON.stringify(identifyingLabels(Object.keys(labels)).map((name) => [name, labels[name]]));
}

/**
 * Keeps an even sample of many instances: those with the smallest hashes. An instance that is in
 * the sample of a whole query is therefore in that of every backend that has seen it.
 */
export function sampleInstances<Item>(items: Iterable<Item>, keyOf: (item: Item) => string): Item[] {
  return Array.from(items, (item) => ({ item, hash: hashOf(keyOf(item)) }))
    .sort((a, b) => a.hash - b.hash)
    .slice(0, MAX_INSTANCES)
    .map(({ item }) => item);
}

/** Merges what the backends report on each instance, and keeps the labels common to its parts. */
export function joinInstances(parts: readonly LabeledUsage[], grid: TimeGrid): LabeledUsage[] {
  const byKey = Map.groupBy(parts, ({ labels }) => instanceKey(labels));
  return sampleInstances(byKey, ([key]) => key).map(([, own]) => {
    const common = Object.entries(own[0]!.labels).filter(([name, value]) =>
      own.every(({ labels }) => labels[name] === value),
    );
    return { ...mergeUsage(own, grid), labels: Object.fromEntries(common) };
  });
}
