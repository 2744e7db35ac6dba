const SHORT_ESCAPES = new Map([
  ['"', '\\"'],
  ["\\", "\\\\"],
  ["\u0007", "\\a"],
  ["\b", "\\b"],
  ["\f", "\\f"],
  ["\n", "\\n"],
  ["\r", "\\r"],
  ["\t", "\\t"],
  ["\v", "\\v"],
]);

/**
 * Matches the characters that must be escaped: double quotes, backslashes and non-printable
 * characters. Letters, marks, numbers, punctuation, symbols and the ASCII space count as printable.
 */
const NEEDS_ESCAPE = /[^\p{L}\p{M}\p{N}\p{P}\p{S} ]|["\\]/gu;

/** Wraps `text` in double quotes and escapes it in the same way as Go's `%q`. */
export function goQuote(text: string): string {
  return `"${text.replace(NEEDS_ESCAPE, escapeOf)}"`;
}

/** Strings longer than this are truncated when they are quoted in a message. */
const MAX_QUOTED_LENGTH = 200;

/** Like {@link goQuote}, but truncates a long string and appends its original length. */
export function briefQuote(text: string): string {
  if (text.length <= MAX_QUOTED_LENGTH) return goQuote(text);
  return `${goQuote(text.slice(0, MAX_QUOTED_LENGTH))}… (${text.length} characters)`;
}

function escapeOf(character: string): string {
  const short = SHORT_ESCAPES.get(character);
  if (short !== undefined) return short;
  const codePoint = character.codePointAt(0) ?? 0;
  if (codePoint >= 0xd800 && codePoint <= 0xdfff) return "\\ufffd";
  if (codePoint < 0x20 || codePoint === 0x7f) return `\\x${hex(codePoint, 2)}`;
  if (codePoint <= 0xffff) return `\\u${hex(codePoint, 4)}`;
  return `\\U${hex(codePoint, 8)}`;
}

function hex(codePoint: number, digits: number): string {
  return codePoint.toString(16).padStart(digits, "0");
}
