import { sortLabels } from "./label-set.ts";
import type { Labels } from "./label.ts";
import { isSanitizableName, type LabelLimits } from "./validate-labels.ts";

export interface FitOptions {
  /**
   * Names of labels that are left unchanged, so that validation reports a violation to the sender.
   */
  readonly fixed: ReadonlySet<string>;
  readonly limits: LabelLimits;
  /**
   * Whether label names will be sanitized, which refuses characters other than letters, digits, `_`
   * and `.`: see `sanitizeLabels`.
   */
  readonly isSanitized: boolean;
}

export interface FittedLabels {
  readonly labels: Labels;
  /** Labels whose value was truncated to the limit. */
  readonly truncatedCount: number;
  /** Labels that were dropped because of their name, or because the set was full. */
  readonly droppedCount: number;
}

/**
 * Makes a label set fit the limits by truncating or dropping labels that programs attach to samples
 * at run time, such as the text of an SQL query. One such label must not cause the whole profile to
 * be rejected.
 *
 * @param labels - must have distinct names.
 * @remarks A full set keeps the names that sort first, so that a program's series stay the same
 * from one profile to the next.
 */
export function fitLabels(labels: Labels, options: FitOptions): FittedLabels {
  const { limits, isSanitized } = options;
  const isFitting =
    !isSanitized &&
    labels.length <= limits.maxLabelNamesPerSeries &&
    labels.every(
      ({ name, value }) => isValidName(name, options) && isShort(value, limits.maxLabelValueLengthBytes),
    );
  return isFitting ? { labels, truncatedCount: 0, droppedCount: 0 } : fitEach(labels, options);
}

function fitEach(labels: Labels, options: FitOptions): FittedLabels {
  const { fixed, limits, isSanitized } = options;
  const storedName = (name: string): string => (isSanitized ? name.replaceAll(".", "_") : name);
  const fitted = labels.filter(({ name }) => fixed.has(name));
  const taken = new Set(fitted.map(({ name }) => storedName(name)));
  let truncatedCount = 0;
  let droppedCount = 0;
  for (const label of sortLabels(labels)) {
    if (fixed.has(label.name)) continue;
    const name = storedName(label.name);
    const isFull = fitted.length >= limits.maxLabelNamesPerSeries;
    if (isFull || taken.has(name) || !isValidName(label.name, options)) {
      droppedCount++;
      continue;
    }
    const value = truncate(label.value, limits.maxLabelValueLengthBytes);
    if (value.length < label.value.length) truncatedCount++;
    taken.add(name);
    fitted.push({ name: label.name, value });
  }
  return { labels: sortLabels(fitted), truncatedCount, droppedCount };
}

function isValidName(name: string, { limits, isSanitized }: FitOptions): boolean {
  if (name === "" || !name.isWellFormed()) return false;
  if (
    !isShort(name, limits.maxLabelNameLengthBytes) &&
    Buffer.byteLength(name) > limits.maxLabelNameLengthBytes
  )
    return false;
  return !isSanitized || isSanitizableName(name);
}

/**
 * Whether `text` certainly fits in `maxBytes` of UTF-8: a UTF-16 unit takes at most three bytes.
 */
function isShort(text: string, maxBytes: number): boolean {
  return text.length * 3 <= maxBytes;
}

const encoder = new TextEncoder();

/** The longest prefix of whole characters that fits in `maxBytes` of UTF-8. */
function truncate(text: string, maxBytes: number): string {
  if (isShort(text, maxBytes)) return text.toWellFormed();
  return text.slice(0, encoder.encodeInto(text, new Uint8Array(maxBytes)).read).toWellFormed();
}
