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
export function withoutMangledTemplates(name: string): string | undefined {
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
