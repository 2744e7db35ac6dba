/** Control characters, line separators, and bidirectional overrides. */
const UNPRINTABLE = /[\p{Cc}\p{Bidi_Control}\u2028\u2029]/gu;

/**
 * Makes untrusted text safe to show on one line. Whoever can push a profile chooses its names, and
 * an escape sequence in one could take over a terminal.
 */
export function printable(text: string): string {
  return text.replaceAll(UNPRINTABLE, (character) => (/\s/u.test(character) ? " " : ""));
}

/** Like `JSON.stringify`, but it escapes everything that {@link printable} removes. */
export function printableJson(value: unknown, indent = 0): string {
  return JSON.stringify(value, undefined, indent).replaceAll(UNPRINTABLE, (character) =>
    character === "\n" ? character : `\\u${character.codePointAt(0)!.toString(16).padStart(4, "0")}`,
  );
}
