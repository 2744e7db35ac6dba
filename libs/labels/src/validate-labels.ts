import { rejection, shorten, type Rejection } from "@hearth/errors";
import { formatLabels, labelValue, sortLabels, type Label, type Labels } from "./label-set.ts";
import { withoutDots } from "./matcher.ts";

export interface LabelLimits {
  /** The maximum number of labels in a series, including `__name__`. */
  readonly maxLabelNamesPerSeries: number;
  readonly maxLabelNameLengthBytes: number;
  readonly maxLabelValueLengthBytes: number;
}

/**
 * Describes why a label set was rejected. The messages reuse Pyroscope's wording, so that users who
 * search for an error can find existing explanations.
 */
export type LabelViolation = Rejection;

/**
 * Validates a label set and returns the first violation, if any. The checks run in the same order
 * as in Pyroscope.
 *
 * @param labels - the output of {@link sortLabels}, which still contains any duplicate names.
 */
export function validateLabels(labels: readonly Label[], limits: LabelLimits): LabelViolation | undefined {
  if (labels.length === 0) {
    return rejection({
      reason: "missing_labels",
      problem: "at least one label pair is required per profile",
      separator: ": ",
      remedy: "send __name__ and service_name",
    });
  }
  return validateSet(labels, limits) ?? validateEach(labels, limits);
}

/**
 * Replaces dots in label names with underscores, for tenants whose tools only support classic
 * Prometheus label names. If two labels end up with the same name and value, only one is kept.
 *
 * @returns the sorted labels, or a violation if a name contains an invalid character or ends up
 *   with two different values.
 */
export function sanitizeLabels(labels: readonly Label[]): readonly Label[] | LabelViolation {
  const values = new Map<string, string>();
  const sanitized: Label[] = [];
  for (const { name, value } of labels) {
    if (!isSanitizableName(name)) return invalidName(labels, name);
    const newName = withoutDots(name);
    const known = values.get(newName);
    if (known === undefined) sanitized.push({ name: newName, value });
    else if (known !== value) return clash(labels, newName);
    values.set(newName, value);
  }
  return sortLabels(sanitized);
}

/** Whether {@link sanitizeLabels} returned a violation. */
export function isLabelViolation(result: readonly Label[] | LabelViolation): result is LabelViolation {
  return "reason" in result;
}

/** Whether {@link sanitizeLabels} accepts a label name. */
function isSanitizableName(name: string): boolean {
  return SANITIZABLE_NAME.test(name);
}

const SANITIZABLE_NAME = /^[A-Za-z_.][A-Za-z0-9_.]*$/;

function validateSet(labels: readonly Label[], limits: LabelLimits): LabelViolation | undefined {
  if (labels.length > limits.maxLabelNamesPerSeries) {
    return rejection({
      reason: "max_label_names_per_series",
      problem:
        `profile series '${formatLabels(labels)}' has ${labels.length} label names; limit ${limits.maxLabelNamesPerSeries} ` +
        "(max_label_names_per_series)",
      setting: "-validation.max-label-names-per-series",
      separator: ": ",
      remedy: "send fewer labels or raise the limit",
    });
  }
  const profileName = labelValue(labels, "__name__");
  if (!isText(profileName)) {
    const problem = profileName === "" ? "is missing or empty" : "is not valid UTF-8";
    return rejection({
      reason: "invalid_labels",
      problem: `invalid labels '${formatLabels(labels)}': label __name__ ${problem}`,
      remedy: "set it to the kind of profile, such as process_cpu or memory",
    });
  }
  if (labelValue(labels, "service_name") === "") {
    return rejection({
      reason: "missing_labels",
      problem: `invalid labels '${formatLabels(labels)}': service name is not provided`,
      remedy: "set the label service_name",
    });
  }
  return undefined;
}

function validateEach(labels: readonly Label[], limits: LabelLimits): LabelViolation | undefined {
  let lastName: string | undefined;
  for (const label of labels) {
    const broken = validateLabel(labels, label, limits);
    if (broken) return broken;
    if (label.name === lastName) {
      return rejection({
        reason: "duplicate_label_names",
        problem: `profile with labels '${formatLabels(labels)}' has duplicate label name: '${shorten(label.name)}'`,
        remedy: "send each name once",
      });
    }
    lastName = label.name;
  }
  return undefined;
}

function validateLabel(
  labels: readonly Label[],
  { name, value }: Label,
  limits: LabelLimits,
): LabelViolation | undefined {
  if (isLonger(name, limits.maxLabelNameLengthBytes)) {
    return rejection({
      reason: "label_name_too_long",
      problem:
        `profile with labels '${formatLabels(labels)}' has a label name that is too long: '${shorten(name)}' ` +
        lengthAndLimit(name, "max_label_name_length", limits.maxLabelNameLengthBytes),
      setting: "-validation.max-length-label-name",
      remedy: "shorten it or raise the limit",
    });
  }
  if (isLonger(value, limits.maxLabelValueLengthBytes)) {
    return rejection({
      reason: "label_value_too_long",
      problem:
        `profile with labels '${formatLabels(labels)}' has a label value that is too long: the value of '${shorten(name)}' ` +
        lengthAndLimit(value, "max_label_value_length", limits.maxLabelValueLengthBytes),
      setting: "-validation.max-length-label-value",
      remedy: "shorten it or raise the limit",
    });
  }
  if (!isText(name)) return invalidName(labels, name);
  if (!value.isWellFormed()) {
    return rejection({
      reason: "invalid_labels",
      problem: `invalid labels '${formatLabels(labels)}': the value of label '${shorten(name)}' is not valid UTF-8`,
    });
  }
  return undefined;
}

function invalidName(labels: readonly Label[], name: string): LabelViolation {
  return rejection({
    reason: "invalid_labels",
    problem: `invalid labels '${formatLabels(labels)}': invalid label name '${shorten(name.toWellFormed())}': ${problemOfName(name)}`,
  });
}

function problemOfName(name: string): string {
  if (name === "") return "it is empty";
  if (!name.isWellFormed()) return "it is not valid UTF-8";
  return "only letters, digits, '_' and '.' are allowed, and the first character must not be a digit";
}

function lengthAndLimit(text: string, key: string, limitBytes: number): string {
  return `has ${Buffer.byteLength(text)} bytes, and the limit is ${limitBytes} (${key})`;
}

function clash(labels: readonly Label[], name: string): LabelViolation {
  return rejection({
    reason: "duplicate_label_names",
    problem:
      `profile with labels '${formatLabels(labels)}' has duplicate label name '${shorten(name)}' ` +
      "after dots in label names were replaced by underscores",
    remedy: "rename one of the labels",
  });
}

/** Whether `text` is non-empty and can be encoded as UTF-8. */
function isText(text: string): boolean {
  return text !== "" && text.isWellFormed();
}

function isLonger(text: string, limitBytes: number): boolean {
  // A UTF-16 code unit takes at most three bytes in UTF-8, so we can skip counting the bytes of
  // short strings.
  return text.length * 3 > limitBytes && Buffer.byteLength(text) > limitBytes;
}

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
