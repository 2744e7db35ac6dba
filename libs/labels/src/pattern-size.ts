/**
 * Assumed size of a class such as `\pL`, in instructions. It compiles to one, but its hundreds of
 * ranges take time and memory to prepare.
 */
const UNICODE_CLASS_SIZE = 50;

/**
 * If case is ignored, the compiler visits each character of a range up to the last one that has a
 * case. This many characters count as one instruction.
 */
const FOLDED_PER_INSTRUCTION = 50;
const LAST_WITH_CASE = 0x1e943;
const IGNORES_CASE = /\(\?[a-zA-Z]*i/u;
const WIDE_RANGE_END = /-(?:\\x\{(?<hex>[\da-fA-F]+)\}|(?<literal>\P{ASCII}))/gu;

const TOKEN = new RegExp(
  [
    String.raw`\\Q(?<quoted>.*?)(?:\\E|$)`,
    String.raw`\\(?:(?<unicode>[pP](?:\{[^}]*\}|.))|x\{[^}]*\}|.)`,
    String.raw`(?<set>\[\^?\]?(?:\[:\^?\w+:\]|\\.|[^\]\\])*(?:\]|$))`,
    // Compiles to nothing: a repetition after it applies to the element before it.
    String.raw`(?<flags>\(\?[a-zA-Z-]*\))`,
    String.raw`(?<open>\((?:\?(?:P?<\w+>|[a-zA-Z-]*:?))?)`,
    String.raw`(?<close>\))`,
    String.raw`\{(?<least>\d+)(?<comma>,)?(?<most>\d*)\}`,
    String.raw`(?<operator>[*+?|])`,
    ".",
  ].join("|"),
  "gsu",
);

/** Sizes of the parts of an open group, in instructions. */
interface Group {
  /** Size of everything before `last`. */
  before: number;
  /** Size of the last element, which a following repetition would multiply. */
  last: number;
}

/**
 * Estimates from the text of a regular expression how large it becomes when it is compiled.
 * Repetitions multiply: `((.{0,100}b){0,100}c){0,100}` is short but compiles to a million
 * instructions.
 *
 * @returns number of instructions, never too low; an arbitrary number for invalid expressions.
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

/** Cost of ignoring the case of ranges beyond ASCII, assuming that they all start at zero. */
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

/** The closed group becomes the last element of the group around it. */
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

/** How many copies of the preceding element `{3}`, `{3,}` or `{3,5}` compiles to. */
function repetitions({ least, comma, most }: TokenGroups): number {
  return Math.max(1, Number(least) + (comma === undefined ? 0 : 1), Number(most ?? 0));
}
