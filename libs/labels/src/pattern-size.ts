/**
 * The number of instructions that we charge for a Unicode class such as `\pL`. The class compiles
 * to a single instruction, but building its hundreds of character ranges takes extra time and
 * memory.
 */
const UNICODE_CLASS_SIZE = 50;

/**
 * Case-folding this many characters counts as one instruction. Character ranges are expensive in a
 * case-insensitive pattern, because the compiler separately folds every character in the range, up
 * to code point `LAST_WITH_CASE`.
 */
const FOLDED_PER_INSTRUCTION = 50;
const LAST_WITH_CASE = 0x1e943;
const IGNORES_CASE = /\(\?[a-zA-Z]*i/u;
const WIDE_RANGE_END = /-(?:\\x\{(?<hex>[\da-fA-F]+)\}|(?<literal>\P{ASCII}))/gu;

const TOKEN = new RegExp(
  [
    String.raw`\\Q(?<quoted>.*?)(?:\\E|$)`,
    String.raw`\\(?:(?<unicode>[pP](?:\{[^{}]*\}|.))|x\{[^{}]*\}|.)`,
    String.raw`(?<set>\[\^?\]?(?:\[:\^?\w+:\]|\\.|[^\]\\])*(?:\]|\\?$))`,
    // A flag group such as `(?i)` generates no instructions. If a repetition operator follows a
    // flag group, the operator applies to the element before the group.
    String.raw`(?<flags>\(\?[a-zA-Z-]*\))`,
    String.raw`(?<open>\((?:\?(?:P?<\w+>|[a-zA-Z-]*:?))?)`,
    String.raw`(?<close>\))`,
    String.raw`\{(?<least>\d+)(?:(?<comma>,)(?<most>\d*))?\}`,
    String.raw`(?<operator>[*+?|])`,
    ".",
  ].join("|"),
  "gsu",
);

/** The estimated number of instructions in a group that has not been closed yet. */
interface Group {
  /** The total size of the regex group so far, excluding its last element. */
  before: number;
  /** The size of the group's last element, which a repetition operator may still multiply. */
  last: number;
}

/**
 * Estimates the compiled size of a regular expression without compiling it. The length of the
 * pattern is not a good guide, because nested repetitions multiply. For example,
 * `((.{0,100}b){0,100}c){0,100}` compiles to a million instructions.
 *
 * @returns an upper bound on the number of instructions. The result is meaningless if the
 *   expression is invalid.
 */
export function patternSize(pattern: string): number {
  const open: Group[] = [{ before: 3, last: 0 }];
  for (const { groups = {} } of pattern.matchAll(TOKEN)) {
    const group = open.at(-1)!;
    if (groups["open"] !== undefined) open.push({ before: 3, last: 0 });
    else if (groups["close"] !== undefined) close(open);
    else if (groups["least"] !== undefined) group.last = (group.last + 1) * repetitions(groups);
    else if (groups["operator"] !== undefined) group.last += 2;
    else if (groups["flags"] === undefined) append(group, groups);
  }
  return open.reduce((sum, { before, last }) => sum + before + last, foldingSize(pattern));
}

/**
 * Estimates the cost, in instructions, of case-folding the non-ASCII ranges in a case-insensitive
 * pattern. We assume the worst case, in which every range starts at code point 0.
 */
function foldingSize(pattern: string): number {
  if (!IGNORES_CASE.test(pattern)) return 0;
  let characters = 0;
  for (const token of pattern.matchAll(TOKEN)) {
    for (const { groups = {} } of (token.groups?.["set"] ?? "").matchAll(WIDE_RANGE_END)) {
      const end = groups["literal"]?.codePointAt(0) ?? parseInt(groups["hex"] ?? "", 16);
      characters += Math.min(end, LAST_WITH_CASE);
    }
  }
  return Math.ceil(characters / FOLDED_PER_INSTRUCTION);
}

/** Closes the innermost group, and makes it the last element of the enclosing group. */
function close(open: Group[]): void {
  if (open.length === 1) return; // Unbalanced parenthesis: not a valid regular expression.
  const closed = open.pop()!;
  const around = open.at(-1)!;
  around.before += around.last;
  around.last = closed.before + closed.last;
}

type TokenGroups = Readonly<Record<string, string | undefined>>;

function append(group: Group, { quoted = "", unicode, set = "" }: TokenGroups): void {
  const unicodeClasses = unicode === undefined ? (set.match(/\\p/giu)?.length ?? 0) : 1;
  group.before += group.last + quoted.length;
  group.last = 1 + unicodeClasses * UNICODE_CLASS_SIZE;
}

/** Returns how many copies of an element the compiler makes for `{3}`, `{3,}` or `{3,5}`. */
function repetitions({ least, comma, most }: TokenGroups): number {
  return Math.max(1, Number(least) + (comma === undefined ? 0 : 1), Number(most ?? 0));
}
