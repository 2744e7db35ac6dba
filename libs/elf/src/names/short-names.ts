/*
 * Frames show a function's qualified name without parameters, template arguments, hashes and the
 * suffixes of compiler-made copies. Those change with every release, and would make one function
 * look like many.
 */
import type { Demangler } from "./demangler.ts";

const CLONE_SUFFIX =
  /(?:\.(?:cold|localalias)(?:\.\d+)?|\.(?:part|isra|constprop|lto_priv|llvm|__uniq)\.\d+)$/u;
const THUNK = /^_ZT(?:(?<plain>hn?\d+_)|vn?\d+_n?\d+_)(?<target>.+)$/u;
const MANGLED = /^_[ZR][!-~]+$/u;
const RUST = /^_R|^_ZN.+17h[\da-f]{16}E/u;
const OPERATOR = /operator ?(?:\(\)|\[\]|<=>|->\*?|<<=?|>>=?|[<>]=?)/uy;
const QUALIFIERS = /(?: (?:const|volatile|restrict|&&?))*/uy;
const ANONYMOUS = "(anonymous namespace)";
/** A failed attempt to demangle is slow, so after this many, the remaining names stay mangled. */
const MAX_FAILURES = 8;
/** Names are cut to this length before they are stored. */
export const MAX_NAME_LENGTH = 1024;
/** We stop shortening a C++ name at this length, because it is cut to less before it is stored. */
const MAX_SHORT_LENGTH = 2048;

/** Shortens the names of one file. */
export class ShortNames {
  readonly #demangle: Demangler;
  #failureCount = 0;
  #charactersLeft: number;

  /** @param maxCharacters - how much the demangler may read and write in all. */
  constructor(demangle: Demangler, maxCharacters = Infinity) {
    this.#demangle = demangle;
    this.#charactersLeft = maxCharacters;
  }

  /** Whether further names stay mangled, because the earlier ones were too much work. */
  get isExhausted(): boolean {
    return this.#failureCount >= MAX_FAILURES || this.#charactersLeft <= 0;
  }

  /** Returns the name to show for a symbol, or for a name from DWARF. */
  of(symbol: string): string {
    const name = withoutCloneSuffixes(symbol);
    if (!MANGLED.test(name)) return name.endsWith(">") ? withoutArguments(name) : name;
    const { plain, target } = THUNK.exec(name)?.groups ?? {};
    if (target === undefined) return this.#demangled(name);
    return `${plain ? "non-virtual" : "virtual"} thunk to ${this.#demangled(`_Z${target}`)}`;
  }

  #demangled(name: string): string {
    const full = this.#tryDemangling(name) ?? this.#tryDemangling(withoutMangledTemplates(name));
    if (full === undefined) return name;
    if (RUST.test(name)) return withoutRustArguments(full);
    // The demangler names these constructors and destructors after the type's alias.
    return withoutArguments(full).replace(/^std::(string|i?o?stream)::(~?)\1$/u, "std::basic_$1::$2basic_$1");
  }

  #tryDemangling(name: string | undefined): string | undefined {
    if (name === undefined || this.isExhausted) return undefined;
    const full = this.#demangle(Buffer.from(name, "latin1"));
    if (full === undefined) this.#failureCount++;
    this.#charactersLeft -= name.length + (full?.length ?? 0);
    // The demangler returns a name that it cannot parse without the leading underscore.
    return full === name.slice(1) ? undefined : full;
  }
}

function withoutCloneSuffixes(symbol: string): string {
  let name = symbol;
  for (let round = 0; round < 8 && name.includes("."); round++) name = name.replace(CLONE_SUFFIX, "");
  return name || symbol;
}

/** Removes the template arguments, parameters, qualifiers and tags from a C++ name. */
function withoutArguments(name: string): string {
  let short = "";
  // Trimming copies a text, so we trim only what follows the last bracket.
  let piece = "";
  for (let at = 0; at < name.length && short.length + piece.length < MAX_SHORT_LENGTH;) {
    const character = name[at]!;
    const kept = character === "o" ? operatorAt(name, at) : name.startsWith(ANONYMOUS, at) ? ANONYMOUS : "";
    if (kept !== "" || !"<([".includes(character)) {
      piece += kept || character;
      at += kept.length || 1;
    } else if (name.startsWith("[]", at)) {
      piece += "[]";
      at += 2;
    } else {
      const end = closingBracket(name, at);
      if (end < 0) return name;
      QUALIFIERS.lastIndex = end + 1;
      at = end + 1 + (character === "(" ? QUALIFIERS.exec(name)![0].length : 0);
      short += piece.trimEnd();
      piece = "";
    }
  }
  return short + piece || name;
}

/** Removes generic arguments, but keeps `<Type as Trait>` and `<impl Trait for Type>`. */
function withoutRustArguments(name: string): string {
  let short = "";
  for (let at = 0; at < name.length; at++) {
    const isTurbofish = name.startsWith("::<", at) && !name.startsWith("::<impl ", at);
    if (!isTurbofish && !(name[at] === "<" && isWordCharacter(name.charCodeAt(at - 1)))) {
      short += name[at];
      continue;
    }
    let depth = 0;
    for (at += isTurbofish ? 2 : 0; at < name.length; at++) {
      if (name[at] === "<") depth++;
      // Older compilers write the arrow of a function type as `.>`.
      else if (name[at] === ">" && !"-.".includes(name[at - 1]!) && --depth === 0) break;
    }
  }
  return short;
}

function operatorAt(name: string, at: number): string {
  if (isWordCharacter(name.charCodeAt(at - 1))) return "";
  OPERATOR.lastIndex = at;
  return OPERATOR.exec(name)?.[0] ?? "";
}

/**
 * Returns the position of the bracket that closes the one at `start`, or -1. Angle brackets count
 * only outside of other brackets, and not as a part of an operator or an expression.
 */
function closingBracket(name: string, start: number): number {
  let depth = 0;
  let angleDepth = 0;
  for (let at = start; at < name.length; at++) {
    const character = name[at];
    if (character === "(" || character === "[") depth++;
    else if (character === ")" || character === "]") depth--;
    else if (depth > 0) continue;
    else if (character === "o") at += Math.max(0, operatorAt(name, at).length - 1);
    else if (character === "<" && (at === start || !")<".includes(name[at - 1]!))) angleDepth++;
    else if (character === ">" && name[at - 1] !== "-") angleDepth--;
    if (depth === 0 && angleDepth === 0) return at;
  }
  return -1;
}

function isWordCharacter(code: number): boolean {
  const lower = code | 0x20;
  return (lower >= 0x61 && lower <= 0x7a) || (code >= 0x30 && code <= 0x39) || code === 0x5f;
}

/*
 * The demangler gives up on deeply nested template arguments, such as those of Boost.Spirit. We do
 * not show them anyway, so we cut them out of the mangled name and ask again. Finding their end
 * needs only the brackets of the grammar. Source: Itanium C++ ABI, section 5.1.
 */

const START = /^_ZN[rVK]*[RO]?/u;
const LENGTH = /\d+/uy;
/**
 * Substitutions, template parameters, array sizes, simple literals, and other two-letter codes. An
 * index has few digits. Without that limit, each `S` of `SSS…` would search the rest of the name.
 */
const ATOM = /S[a-z]|[ST][\dA-Z]{0,8}_|A\d*_|L[a-z]n?[\da-f]*E|Ut\d*_|fp[rVK]*\d*_|C\d|D[^Tt]/uy;
/** The value that follows the type of a literal, and the number that follows a lambda. */
const LITERAL_END = /n?\d+E/uy;
const LAMBDA_END = /\d*_/uy;
const MANGLED_OPERATOR = /[a-z][A-Za-z]/uy;
const OPENER = /[NIJFXZL]|Ul|D[Tt]/uy;

/** Returns a nested name without template arguments, as a function without parameters. */
function withoutMangledTemplates(name: string): string | undefined {
  const start = START.exec(name)?.[0];
  if (start === undefined) return undefined;
  let short = "_ZN";
  for (let at = start.length; at < name.length;) {
    if (name[at] === "E") return `${short}Ev`;
    const end = name[at] === "I" ? endOfArguments(name, at) : endOfComponent(name, at);
    if (name[at] !== "I") short += name.slice(at, end);
    at = end;
  }
  return undefined;
}

function endOfArguments(name: string, start: number): number {
  const open = ["I"];
  let at = start + 1;
  for (let isFirst = true; open.length > 0 && at < name.length;) {
    const value = open.at(-1) === "L" && !isFirst ? matchAt(LITERAL_END, name, at) : "";
    const opener: string = matchAt(ATOM, name, at) === "" ? matchAt(OPENER, name, at) : "";
    isFirst = opener !== "";
    if (value !== "" || name[at] === "E") {
      at += value.length || 1;
      if (open.pop() === "Ul") at += matchAt(LAMBDA_END, name, at).length;
    } else if (opener === "") at = endOfToken(name, at);
    else {
      // Within a nested name, `L` only marks internal linkage. `L_Z` is a single bracket.
      if (opener !== "L" || open.at(-1) !== "N") open.push(opener);
      at += name.startsWith("L_Z", at) ? 3 : opener.length;
    }
  }
  return at;
}

function endOfComponent(name: string, at: number): number {
  return matchAt(MANGLED_OPERATOR, name, at) === "" ? endOfToken(name, at) : at + 2;
}

function endOfToken(name: string, at: number): number {
  const length = matchAt(LENGTH, name, at);
  return at + (length.length + Number(length) || matchAt(ATOM, name, at).length || 1);
}

function matchAt(pattern: RegExp, text: string, at: number): string {
  pattern.lastIndex = at;
  return pattern.exec(text)?.[0] ?? "";
}
