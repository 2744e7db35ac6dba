// The source code of the shop's own functions, from which their frames take their lines.
//
// The files that matter to the story are written by hand, and lie in this folder under their paths.
// A comment that starts with `// New:` and the line after it exist only in the new release. All
// other files are outlines that are generated from the call trees, with one line for each call.
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";

import { parseFunctionName } from "@hearth/analysis";

import { isOwn, ownPathOf, type Lines } from "./frames.ts";
import type { Language } from "./services.ts";
import type { Stack } from "./stacks.ts";

interface Syntax {
  readonly comment: string;
  /** Returns a function's first line, up to its parameters. */
  readonly declare: (name: string) => string;
  readonly open: string;
  readonly semicolon: string;
  readonly close: string;
}

const BRACES = { comment: "//", open: " {", semicolon: ";", close: "}" };
const SYNTAXES: Record<Language, Syntax> = {
  go: { ...BRACES, semicolon: "", declare: declareInGo },
  java: { ...BRACES, declare: (name) => `Object ${wordsOf(name).at(-1)}(` },
  node: { ...BRACES, declare: (name) => `function ${wordsOf(name).at(-1)}(` },
  python: {
    comment: "#",
    open: ":",
    semicolon: "",
    close: "",
    declare: (name) => `def ${wordsOf(name.replace(".<locals>.<", "_")).at(-1)}(`,
  },
  rust: { ...BRACES, declare: (name) => `fn ${wordsOf(name).at(-1)}(` },
};

/** The source code of one release of a service. */
export class SourceCode {
  /** The lines of each file, by its path in the repository. */
  readonly files = new Map<string, readonly string[]>();
  readonly #language: Language;

  /** @param isEdited - whether this is a new release, in which the functions have moved down. */
  constructor(language: Language, stacks: readonly Stack[], isEdited: boolean) {
    this.#language = language;
    const syntax = SYNTAXES[language];
    const header = [
      `${syntax.comment} The shop is fictional, so this is only an outline of its calls.`,
      ...(isEdited ? [`${syntax.comment} The new release has added this line.`] : []),
    ];
    const calls = callsOf(stacks.filter(({ oldShare }) => isEdited || oldShare > 0));
    for (const [path, functions] of Map.groupBy(calls, ([name]) => ownPathOf(language, name))) {
      const outlines = functions.flatMap(([name, callees]) => outline(syntax, name, [...callees]));
      this.files.set(path, readWritten(path, isEdited) ?? [...header, ...outlines]);
    }
  }

  /**
   * Finds a function and its call of `callee`. Self time and the runtime's calls are in the last
   * statement. Returns undefined for a library's function.
   */
  linesOf(name: string, callee: string): Lines | undefined {
    const texts = isOwn(name) && this.files.get(ownPathOf(this.#language, name));
    if (!texts) return undefined;
    const { declare, close } = SYNTAXES[this.#language];
    const declaration = declare(name);
    const first = 1 + texts.findIndex((text) => text.startsWith(declaration));
    const body = texts.slice(first, texts.indexOf(close, first));
    const call = [` ${callOf(callee)}(`, `.${wordsOf(callee).at(-1)}(`]
      .map((spelling) => body.findIndex((text) => text.includes(spelling)))
      .find((index) => index >= 0);
    return { first, running: first + 1 + (call ?? body.length - 1) };
  }
}

/** Maps each of the shop's functions to its callees. */
function callsOf(stacks: readonly Stack[]): Map<string, Set<string>> {
  const calls = new Map<string, Set<string>>();
  for (const { names } of stacks) {
    for (const [depth, name] of names.entries())
      if (isOwn(name)) calls.set(name, (calls.get(name) ?? new Set<string>()).add(names[depth - 1] ?? ""));
  }
  return calls;
}

function readWritten(path: string, isEdited: boolean): string[] | undefined {
  const file = join(import.meta.dirname, "..", path);
  if (!existsSync(file)) return undefined;
  const text = readFileSync(file, "utf8");
  return (isEdited ? text : text.replaceAll(/^\t+\/\/ New:.*\n.*\n/gmu, "")).split("\n");
}

function outline(
  { declare, open, semicolon, close }: Syntax,
  name: string,
  callees: readonly string[],
): string[] {
  const calls = callees.filter((callee) => callee !== "" && !callee.startsWith("runtime.")).map(callOf);
  const statements = [...new Set(calls.map((call) => `data = ${call}(data)`)), "return data"];
  return ["", `${declare(name)}data)${open}`, ...statements.map((each) => `\t${each}${semicolon}`), close];
}

function declareInGo(name: string): string {
  const type = /\(\*(\w+)\)/u.exec(name)?.[1];
  const receiver = type ? `(${type[0]!.toLowerCase()} *${type}) ` : "";
  return `func ${receiver}${wordsOf(name)
    .slice(type ? 2 : 1)
    .join("_")}(`;
}

function callOf(name: string): string {
  return wordsOf(name).slice(-2).join(".");
}

/** Returns the words of a name without its path, such as `promo`, `Rule` and `Matches`. */
function wordsOf(name: string): string[] {
  return parseFunctionName(name.replace(/ \S*[/:]\S*$/u, "")).short.match(/[\w$]+/gu) ?? [];
}
