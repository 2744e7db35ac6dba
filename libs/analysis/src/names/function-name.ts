import { withoutTags } from "./function-identity.ts";
import { splitScriptFrame, type ScriptFrame } from "./script-frame.ts";

/**
 * The naming convention of a function. "script" names come with a source file, as in Python or
 * JavaScript, and "scoped" ones use `::`, as in C++ or Rust. "plain" is any other name.
 */
export type Syntax = "go" | "java" | "dotnet" | "script" | "scoped" | "plain";

export interface FunctionName {
  readonly syntax: Syntax;
  /** The import path, package, namespace, crate, folder or binary. Empty if there is none. */
  readonly package: string;
  /** The source file or shared library, if the name includes one. */
  readonly file: string;
  /** The form for lists and sentences, such as `pricing.(*Engine).Quote`. */
  readonly short: string;
  /** Distinct ways to write the name, from the longest to the shortest. Never empty. */
  readonly forms: readonly string[];
}

/** Names are truncated to this length before parsing, which bounds the time spent on matching. */
const MAX_PARSED_LENGTH = 600;

/**
 * Splits a function name into its parts. The syntax is recognized from the name alone, because one
 * profile can mix several languages.
 *
 * @param file - the function's source file, for profiles that store it apart from the name.
 */
export function parseFunctionName(name: string, file = ""): FunctionName {
  // async-profiler appends the kind of frame, such as `_[j]` for compiled Java.
  const text = oneLine(name.slice(0, MAX_PARSED_LENGTH)).replace(/_\[\w\]$/u, "");
  return (
    parseAddress(text) ??
    parseJavaSignature(text) ??
    parseScript(splitScriptFrame(text, oneLine(file.slice(-MAX_PARSED_LENGTH)))) ??
    parseDotnet(text) ??
    parseNative(text) ??
    parseDotted(text, file) ??
    parsed("plain", "", [text, text])
  );
}

/** A pattern that ends in `.*$` would fail at a line break, and retry from every position. */
function oneLine(text: string): string {
  return text.replaceAll(/[\n\r\u2028\u2029]/gu, "\uFFFD");
}

/** @param forms - the full form, the form for lists, and then any shorter forms. */
function parsed(syntax: Syntax, pkg: string, forms: [string, string, ...string[]], file = ""): FunctionName {
  const distinct = [...new Set(forms)].filter((form, index) => index === 0 || form !== "");
  return { syntax, package: pkg, file, short: forms[1] || forms[0], forms: distinct };
}

/** Parses a frame without symbols, such as `libz.so.1!0x4a10` or, normalized, `libz.so.1!0x…`. */
function parseAddress(text: string): FunctionName | undefined {
  const binary = /^([^!]+)!0x(?:[\da-f]+|…)$/u.exec(text)?.[1];
  if (binary === undefined) return undefined;
  return parsed("plain", binary, [text, text, binary], /\.so\b/u.test(binary) ? binary : "");
}

/** Parses a name with its return type, as from the eBPF profiler: `int shop.Cart.size(long)`. */
function parseJavaSignature(text: string): FunctionName | undefined {
  const match = /^[\w$.[\]]+ ((?:\w+\.)*)([^\s.(]+)\.([\w$<>]+)\(.*\)$/u.exec(text);
  if (!match) return undefined;
  const [, path = "", type = "", method = ""] = match;
  return parsed("java", path.slice(0, -1), [`${path}${type}.${method}`, `${type}.${method}`, method]);
}

function parseScript(frame: ScriptFrame | undefined): FunctionName | undefined {
  if (!frame) return undefined;
  const { file } = frame;
  const name = frame.name || "(anonymous)";
  // Many files have a function called `<module>` or `(anonymous)`, so lists also show the file.
  const short = /^[<({]/u.test(name) ? `${name} ${after(file, "/")}`.trim() : name;
  return parsed(
    "script",
    scriptPackage(file),
    [`${name} ${file}`.trim(), short, name, after(name, ".")],
    file,
  );
}

function scriptPackage(file: string): string {
  const path = file.replaceAll("\\", "/");
  const installed = /^(?:.*\/)?(?:node_modules|(?:site|dist)-packages|gems|vendor)\/((?:@[^/]+\/)?[^/]+)/u;
  return installed.exec(path)?.[1] ?? path.replace(/\/[^/]*$/u, "");
}

/** Parses `Namespace!Type.Method`, and the tagged form `|ns:Namespace |ct:Type |fn:Method`. */
function parseDotnet(name: string): FunctionName | undefined {
  const text = name.startsWith("|lm:") ? withoutTags(name) : name;
  const [, namespace, member] = /^([\w.]+)!(\D.*)$/u.exec(text) ?? [];
  if (namespace === undefined || member === undefined) return undefined;
  const parts = withoutArguments(member).split(/(?<!\.)\./u);
  return parsed("dotnet", namespace, [text, parts.slice(-2).join("."), parts.at(-1) ?? ""]);
}

/** Parses C++ and Rust names, and names that start with their shared library. */
function parseNative(text: string): FunctionName | undefined {
  const [, file = "", symbol = text] = /^([\w+./-]+\.so(?:\.\d+)*)[.!` ](\D.*)$/su.exec(text) ?? [];
  if (!symbol.includes("::")) {
    return file === "" ? undefined : parsed("plain", file, [text, symbol], file);
  }
  const path = withoutArguments(
    symbol
      .replace(/::h[\da-f]{16}$/u, "")
      .replaceAll("(anonymous namespace)::", "")
      // A Rust trait method belongs to its type. If the type is generic, only the trait is known.
      .replace(/^<[^:]* as ([\w:]+)/u, "$1<")
      .replace(/^<+(?:&|\*const |mut |dyn )*([\w:]+)/u, "$1<"),
  );
  const parts = path.split("::").filter((part) => part !== "");
  // A return type or "non-virtual thunk to" may precede the name.
  parts[0] = after(parts[0] ?? "", " ");
  const last = Math.max(
    0,
    parts.findLastIndex((part) => !part.startsWith("{")),
  );
  const from = (index: number): string => parts.slice(Math.max(0, index)).join("::");
  if (parts.length === 1) return parsed("plain", file, [text, from(0)], file);
  return parsed("scoped", parts[0], [text, from(last - 1), from(last)], file);
}

/** Removes parameter lists and type arguments, but keeps operators and .NET's `.<Name>d__1`. */
function withoutArguments(text: string): string {
  let depth = 0;
  let kept = "";
  for (const token of text.split(/(operator(?:\(\)|[<>=-]+)|[.+]<\w*>|->|[<>()])/u)) {
    if (token === "<" || token === "(") depth++;
    else if (token === ">" || token === ")") depth = Math.max(0, depth - 1);
    else if (depth === 0) kept += token;
  }
  return kept.replace(/ const$/u, "");
}

function parseDotted(text: string, file: string): FunctionName | undefined {
  // Some names contain dots but have no package: compiler-generated copies of C functions, such as
  // `free_bulk.part.0`, and frames without symbols, such as `libc.so.6`. But `main.cold` in a Go
  // file is an ordinary function.
  const isNative = /^\w+\.(?:(?:isra|part|constprop|llvm)\.\d|cold$)|\.so\b|^[[/]/u.test(text);
  if (isNative && !file.endsWith(".go")) return undefined;
  const bare = text.replace(/(?<!\.)\(.*/su, "");
  if (/^(?:[A-Z]\w*\.){2}.*[A-Z]/u.test(bare) && !bare.includes("<locals>")) {
    return parseDotnet(text.replace(/^([\w.]+)\.(?=\w[^.(]*\.)/u, "$1!"));
  }
  if (/^_?\p{Lu}[^/]*\.|<locals>/u.test(bare)) return parsed("plain", "", [text, bare, after(bare, ".")]);
  return parseJava(bare) ?? parseGo(text);
}

function parseJava(text: string): FunctionName | undefined {
  // If the package is written with dots rather than slashes, we require at least two segments.
  // Otherwise, a Go method such as `time.Time.Add` would be mistaken for Java.
  const match = /^((?:[a-z_]\w*\/)+|(?:[a-z_]\w*\.){2,})([\p{Lu}$][^(]*)\.([^.]+)$/u.exec(text);
  if (!match || /\.func\d/u.test(text)) return undefined;
  const [, path = "", type = "", method = ""] = match;
  const pkg = path.slice(0, -1).replaceAll("/", ".");
  return parsed("java", pkg, [`${pkg}.${type}.${method}`, `${type}.${method}`, method]);
}

function parseGo(text: string): FunctionName | undefined {
  // Type arguments can contain import paths of their own.
  const [open, close] = [text.indexOf("["), text.lastIndexOf("]")];
  const name = open >= 0 && close > open ? `${text.slice(0, open)}[...]${text.slice(close + 1)}` : text;
  const match = /^((?:[\w.~-]+\/)*[\w%-]+(?:\.v\d+)?)\.([^\s/]+)$/u.exec(name);
  if (!match) return undefined;
  const [, path = "", member = ""] = match;
  const pkg = path.replaceAll("%2e", ".");
  const alias = after(pkg.replace(/[./]v(?:[2-9]|\d\d)$/u, ""), "/");
  const parts = member.replace("[...]", "").split(".");
  const last = parts.findLastIndex((part) => !/^(?:func|gowrap|deferwrap)?\d*$/u.test(part));
  return parsed("go", pkg, [name, `${alias}.${member}`, member, parts.slice(last).join(".")]);
}

function after(text: string, separator: string): string {
  return text.slice(text.lastIndexOf(separator) + 1);
}
