// Turns the names in the call trees into frames as each language's SDK reports them.
//
//   Go        full names, files, and the line of each call
//   Java      classes and methods, and the line of each call, but no files
//   Node.js   names that contain the file and the function's first line, which is the only line
//   Python    names without their module, files, and the line of each call
//   Rust      only names, from the eBPF profiler
import { noise } from "./noise.ts";
import type { Language } from "./services.ts";

export interface Frame {
  readonly name: string;
  /** Empty or 0 if the SDK does not report it. */
  readonly file: string;
  readonly line: number;
}

/** The first line of a function, and the line in it that was running. */
export interface Lines {
  readonly first: number;
  readonly running: number;
}

/** Maps Go modules to their versions. Any other module has an arbitrary version. */
type Modules = Readonly<Record<string, string>>;

/** Knows the lines of the shop's own functions. */
interface OwnLines {
  linesOf(name: string, callee: string): Lines | undefined;
}

const MAX_FIRST_LINE = 900;
const MAX_FUNCTION_LINES = 24;

const FORMATS: Record<Language, (name: string, lines: Lines, modules: Modules) => Frame> = {
  go: (name, { running }, modules) => ({ name, file: goFile(name, modules), line: running }),
  java: (name, { running }) =>
    name.includes("/")
      ? { name, file: "", line: running }
      : { name: `${name.startsWith("xgboost") ? "libxgboost4j" : "libjvm"}.so.${name}`, file: "", line: 0 },
  node: nodeFrame,
  python: pythonFrame,
  rust: (name) => ({ name, file: "", line: 0 }),
};

/** Tells whether a name from a call tree belongs to the shop rather than to a library. */
export function isOwn(name: string): boolean {
  return /^shop\/|^image_resizer::| (?:app|src)\//u.test(name);
}

/** Returns the path in the repository of the file that defines one of the shop's functions. */
export function ownPathOf(language: Language, name: string): string {
  if (language === "go") return goFile(name, {}).slice("/src/".length);
  if (language === "java") return `src/main/java/${name.replace(/[.$].*/u, "")}.java`;
  return language === "rust" ? "src/main.rs" : name.slice(name.lastIndexOf(" ") + 1);
}

/** The frames of one build of a service. Each function and call site has one frame object. */
export class Build {
  readonly #language: Language;
  readonly #source: OwnLines;
  readonly #modules: Modules;
  readonly #frames = new Map<string, Frame>();

  constructor(language: Language, source: OwnLines, modules: Modules) {
    this.#language = language;
    this.#source = source;
    this.#modules = modules;
  }

  /** Returns the frames for the names of a stack trace, which are leaf first. */
  framesOf(names: readonly string[]): Frame[] {
    return names.map((name, depth) => {
      const callee = names[depth - 1] ?? "";
      const key = this.#language === "node" || this.#language === "rust" ? name : `${name}>${callee}`;
      const frame =
        this.#frames.get(key) ?? FORMATS[this.#language](name, this.#linesOf(name, callee), this.#modules);
      this.#frames.set(key, frame);
      return frame;
    });
  }

  #linesOf(name: string, callee: string): Lines {
    const upTo = (max: number, ...keys: string[]): number => 1 + Math.floor(max * noise(name, ...keys));
    const first = 10 + upTo(MAX_FIRST_LINE);
    // Libraries have no source here, so their lines are arbitrary.
    return this.#source.linesOf(name, callee) ?? { first, running: first + upTo(MAX_FUNCTION_LINES, callee) };
  }
}

/** A function lives in a file that is named after its receiver, or else after its package. */
function goFile(name: string, modules: Modules): string {
  const [, path = "", receiver] = /^((?:.*\/)?[^.]+)\.(?:\(\*(\w+)\))?/u.exec(name) ?? [];
  const file = `${(receiver ?? path.replace(/\/v\d+$/u, "").replace(/^.*\//u, "")).toLowerCase()}.go`;
  if (isOwn(name)) return `/src/${path}/${file}`;
  const [, module, major = "1", folder] =
    /^(github\.com\/[^/]+\/[^/]+(?:\/v(\d+))?|\w+\.[\w.]+\/[^/]+)(.*)$/u.exec(path) ?? [];
  if (module === undefined) return `/usr/local/go/src/${path}/${file}`;
  const version = modules[module] ?? `${major}.${Math.floor(20 * noise(module))}.0`;
  return `/go/pkg/mod/${module}@v${version}${folder}/${file}`;
}

function nodeFrame(text: string, { first }: Lines): Frame {
  const [, name = text, path] = /^(.+) (node:\S+|\S+\/\S+)$/u.exec(text) ?? [];
  if (path === undefined) return { name: `:${name}:0`, file: "", line: 0 };
  const shown = name === "(anonymous)" ? `(anonymous:L#${first}:C#26)` : name;
  return path.startsWith("node:")
    ? { name: `${path}:${shown}:${first}`, file: path, line: first }
    : { name: `./${path}:${shown}:${first}`, file: `/srv/${path}`, line: first };
}

function pythonFrame(text: string, { running }: Lines): Frame {
  const [name = "", path = ""] = text.split(" ");
  const isStandard = /^(?:asyncio|json|logging)\//u.test(path);
  const libraries = isStandard ? "/usr/local/lib/python3.12" : "/opt/venv/lib/python3.12/site-packages";
  return { name, file: `${isOwn(text) ? "/srv" : libraries}/${path}`, line: running };
}
