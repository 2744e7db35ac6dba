/**
 * RE2's reason and the faulty part follow these words. We read the message, because the server must
 * word it as Pyroscope does, and a browser has no engine with RE2's syntax to check a pattern with.
 */
const MARKER = "parse error: error parsing regexp: ";

/** The first entry whose words are in RE2's reason has the advice. */
const ADVICE = [
  ["repetition operator", "write .* for any text"],
  ["Perl syntax", "lookahead and lookbehind are not supported, but !~ excludes what matches"],
  ["named capture", "lookahead and lookbehind are not supported, but !~ excludes what matches"],
  ["", String.raw`to match a character such as ( or [ itself, write \\ before it`],
] as const;

/**
 * Rewords the server's rejection of a selector with an invalid regular expression, as a clause
 * without a capital or a full stop. Returns undefined for any other message.
 */
export function describeInvalidPattern(message: string): string | undefined {
  const start = message.indexOf(MARKER);
  if (start < 0) return undefined;
  const [reason = "", ...rest] = message.slice(start + MARKER.length).split(": `");
  // The engine puts its flag `(?s)` in front of what the user wrote.
  const part = rest.join(": `").replaceAll(/^\(\?s\)|`$/gu, "");
  const [, advice] = ADVICE.find(([words]) => reason.includes(words))!;
  return `a filter has an invalid regular expression: ${reason}${part && ` in ${JSON.stringify(part)}`}; ${advice}`;
}
