import { sortLabels } from "./label-set.ts";
import type { Labels } from "./label.ts";
import { isSanitizableName, type LabelLimits } from "./validate-labels.ts";

export interface FitOptions {
  /**
   * The names of labels that must never be truncated or dropped. If such a label exceeds a limit,
   * validation later reports the error to the client.
   */
  readonly fixed: ReadonlySet<string>;
  readonly limits: LabelLimits;
  /**
   * Whether the labels will later go through `sanitizeLabels`, which only accepts names made of
   * letters, digits, `_` and `.`.
   */
  readonly isSanitized: boolean;
}

export interface FittedLabels {
  readonly labels: Labels;
  /** The number of labels whose values were truncated to the length limit. */
  readonly truncatedCount: number;
  /** The number of labels that were dropped for an unusable name, or for being too many. */
  readonly droppedCount: number;
}

/**
 * Truncates or drops labels so that a label set stays within the limits. This is meant for labels
 * that programs attach to samples at run time, such as the text of an SQL query. We don't want one
 * oversized label to get the whole profile rejected.
 *
 * @param labels - the labels to adjust. Their names must be distinct.
 * @remarks If there are too many labels, we keep those whose names sort first. Making the same
 *   choice every time keeps a program's series stable from one profile to the next.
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
  const usedNames = new Set(fitted.map(({ name }) => storedName(name)));
  let truncatedCount = 0;
  let droppedCount = 0;
  for (const label of sortLabels(labels)) {
    if (fixed.has(label.name)) continue;
    const name = storedName(label.name);
    const isFull = fitted.length >= limits.maxLabelNamesPerSeries;
    if (isFull || usedNames.has(name) || !isValidName(label.name, options)) {
      droppedCount++;
      continue;
    }
    const value = truncate(label.value, limits.maxLabelValueLengthBytes);
    if (value.length < label.value.length) truncatedCount++;
    usedNames.add(name);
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
 * Returns true if `text` is guaranteed to fit in `maxBytes` when encoded as UTF-8. This quick check
 * assumes the worst case of three bytes per UTF-16 code unit.
 */
function isShort(text: string, maxBytes: number): boolean {
  return text.length * 3 <= maxBytes;
}

const encoder = new TextEncoder();

/** Truncates `text` to at most `maxBytes` bytes of UTF-8 without splitting a character. */
function truncate(text: string, maxBytes: number): string {
  if (isShort(text, maxBytes)) return text.toWellFormed();
  return text.slice(0, encoder.encodeInto(text, new Uint8Array(maxBytes)).read).toWellFormed();
}
