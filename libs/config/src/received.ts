/**
 * The maximum number of characters that an error message quotes from a value. The start of a value
 * is usually enough to spot the problem, and the limit keeps entire files out of the log.
 */
const MAX_QUOTED_LENGTH = 60;

/**
 * Formats a value for an error message. The result fits on one line, with strings quoted and long
 * values truncated.
 */
export function quoteValue(value: unknown): string {
  const text = typeof value === "string" ? value : (JSON.stringify(value) ?? String(value));
  if (text.length <= MAX_QUOTED_LENGTH) return typeof value === "string" ? JSON.stringify(text) : text;
  return `${JSON.stringify(text.slice(0, MAX_QUOTED_LENGTH))}… (${text.length} characters)`;
}
