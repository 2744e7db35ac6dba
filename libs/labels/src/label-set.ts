import { shorten } from "@hearth/errors";
import { goQuote } from "./go-quote.ts";

export interface Label {
  readonly name: string;
  readonly value: string;
}

/** Labels sorted by name in UTF-8 byte order. Names are unique and values are never empty. */
export type Labels = readonly Label[];

/**
 * These labels are placed first in a stored label set, so that series with the same profile type
 * and service sort next to each other.
 */
const FIRST_STORED_NAMES: readonly string[] = ["__profile_type__", "__service_name__"];

/**
 * Sorts labels bytewise by name and drops labels with empty values. Unlike {@link labelSet}, this
 * keeps duplicate names (in their original order), so that validation can report them.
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
 * Builds a label set in the order used for storage. `__profile_type__` and `__service_name__` come
 * first, followed by the other labels sorted bytewise by name.
 */
export function storedLabels(labels: readonly Label[]): Labels {
  const stored = labels
    .filter(({ value }) => value !== "")
    .sort((a, b) => storedRank(a.name) - storedRank(b.name) || compareBytes(a.name, b.name));
  return keepFirst(stored);
}

/** Returns the value of the named label, or an empty string if there is no such label. */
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
 * Limits on how much of a label set is shown in a message. Formatting stops after
 * `MAX_FORMATTED_LABELS` labels, or once the output is longer than `MAX_FORMATTED_CHARACTERS`.
 */
const MAX_FORMATTED_LABELS = 40;
const MAX_FORMATTED_CHARACTERS = 1000;

/** Formats labels as `{a="b", c="d"}` for messages. Long names, values and sets are shortened. */
export function formatLabels(labels: readonly Label[]): string {
  const parts: string[] = [];
  let length = 0;
  for (const { name, value } of labels.slice(0, MAX_FORMATTED_LABELS)) {
    if (length > MAX_FORMATTED_CHARACTERS) break;
    const text = `${shorten(name)}=${goQuote(shorten(value))}`;
    length += text.length;
    parts.push(text);
  }
  if (parts.length < labels.length) parts.push(`… and ${labels.length - parts.length} more`);
  return `{${parts.join(", ")}}`;
}

/**
 * Compares two label sets one label at a time, first by name and then by value. If one set is a
 * prefix of the other, the shorter set sorts first.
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

/** Keeps the first label of each name. Labels with the same name must be adjacent. */
function keepFirst(sorted: readonly Label[]): Labels {
  return sorted.filter((label, index) => label.name !== sorted[index - 1]?.name);
}

/**
 * Makes short map keys for lists of labels. A key that spelled out the labels would copy them for
 * every series, although many series share the same long values.
 */
export class LabelSetKeys {
  readonly #numbers = new Map<string, number>();

  /** Returns a key that is the same for two lists if and only if they are equal. */
  of(labels: readonly Label[]): string {
    const numbers: number[] = [];
    for (const { name, value } of labels) numbers.push(this.#numberOf(name), this.#numberOf(value));
    return numbers.join();
  }

  #numberOf(text: string): number {
    let number = this.#numbers.get(text);
    if (number === undefined) this.#numbers.set(text, (number = this.#numbers.size));
    return number;
  }
}

/**
 * Compares two strings by their UTF-8 bytes. Hearth uses this order for all sorted data that it
 * stores or returns. It is the same as code point order, but differs from JavaScript's default
 * order for characters above U+FFFF.
 *
 * @returns a negative number if `a` sorts first, a positive number if `b` sorts first, or 0 if they
 *   are equal.
 */
export function compareBytes(a: string, b: string): number {
  if (a === b) return 0; // The common case for label names, and much faster.
  const length = Math.min(a.length, b.length);
  for (let i = 0; i < length; i++) {
    const left = a.charCodeAt(i);
    const right = b.charCodeAt(i);
    if (left !== right) return byteRank(left) - byteRank(right);
  }
  return a.length - b.length;
}

/**
 * Maps a UTF-16 code unit to a number that sorts in UTF-8 byte order. Surrogates encode the highest
 * code points, so they are shifted above all other code units.
 */
function byteRank(unit: number): number {
  return unit >= 0xd800 && unit <= 0xdfff ? unit + 0x1_0000 : unit;
}

/**
 * Sorts strings in place by their UTF-8 bytes. If no string contains a surrogate, we use
 * JavaScript's default sort, which gives the same order and is much faster.
 */
export function sortByBytes(texts: string[]): string[] {
  return texts.some((text) => SURROGATE.test(text)) ? texts.sort(compareBytes) : texts.sort();
}

const SURROGATE = /[\ud800-\udfff]/;
