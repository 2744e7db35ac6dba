import { shorten } from "@hearth/errors";
import { compareBytes } from "./compare-bytes.ts";
import { goQuote } from "./go-quote.ts";
import type { Label, Labels } from "./label.ts";

/**
 * Names that come first in stored order, so that series of one profile type and service are
 * adjacent.
 */
const FIRST_STORED_NAMES: readonly string[] = ["__profile_type__", "__service_name__"];

/**
 * Sorts labels bytewise by name and drops empty values. Repeated names stay, in the order received,
 * so that validation can report them; {@link labelSet} drops them.
 */
export function sortLabels(labels: readonly Label[]): Label[] {
  return labels.filter(({ value }) => value !== "").sort(byName);
}

/**
 * Builds a label set: sorts the labels bytewise by name and drops empty values. If a name is
 * repeated, the first label wins.
 */
export function labelSet(labels: readonly Label[]): Labels {
  return keepFirst(sortLabels(labels));
}

/**
 * Makes a label set in the order in which series are stored: `__profile_type__`,
 * `__service_name__`, then bytewise by name.
 */
export function storedLabels(labels: readonly Label[]): Labels {
  const stored = labels
    .filter(({ value }) => value !== "")
    .sort((a, b) => storedRank(a.name) - storedRank(b.name) || compareBytes(a.name, b.name));
  return keepFirst(stored);
}

/** The value of label `name`. An absent label counts as empty. */
export function labelValue(labels: readonly Label[], name: string): string {
  return labels.find((label) => label.name === name)?.value ?? "";
}

/** Applies `changes` to a label set. An empty value removes the label. */
export function withLabels(labels: Labels, changes: Readonly<Record<string, string>>): Labels {
  const changed = Object.entries(changes).map(([name, value]) => ({ name, value }));
  const kept = labels.filter(({ name }) => !Object.hasOwn(changes, name));
  return labelSet([...kept, ...changed]);
}

/**
 * Limits for label sets in messages: the number of labels, and the number of characters after which
 * no more labels are added.
 */
const SHOWN_LABELS = 40;
const SHOWN_CHARACTERS = 1000;

/** Formats labels as `{a="b", c="d"}` for messages. Long names, values and sets are shortened. */
export function formatLabels(labels: readonly Label[]): string {
  const shown: string[] = [];
  let length = 0;
  for (const { name, value } of labels.slice(0, SHOWN_LABELS)) {
    if (length > SHOWN_CHARACTERS) break;
    const text = `${shorten(name)}=${goQuote(shorten(value))}`;
    length += text.length;
    shown.push(text);
  }
  if (shown.length < labels.length) shown.push(`… and ${labels.length - shown.length} more`);
  return `{${shown.join(", ")}}`;
}

/**
 * Compares label sets label by label, by name, then value. A prefix of another set sorts before it.
 */
export function compareLabels(a: Labels, b: Labels): number {
  for (let index = 0; index < a.length; index++) {
    const left = a[index]!;
    const right = b[index];
    if (right === undefined) return 1;
    const order = compareBytes(left.name, right.name) || compareBytes(left.value, right.value);
    if (order !== 0) return order;
  }
  return a.length - b.length;
}

function byName(a: Label, b: Label): number {
  return compareBytes(a.name, b.name);
}

function storedRank(name: string): number {
  const index = FIRST_STORED_NAMES.indexOf(name);
  return index < 0 ? FIRST_STORED_NAMES.length : index;
}

/** @param sorted - equal names must be adjacent. */
function keepFirst(sorted: readonly Label[]): Labels {
  return sorted.filter((label, index) => label.name !== sorted[index - 1]?.name);
}
