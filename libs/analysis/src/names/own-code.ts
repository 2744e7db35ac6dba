/*
 * Three rules decide which functions are the application's own, in this order: the name or path
 * prefixes that the tenant has configured, the paths of source files, and the position of the code
 * in the stacks. An organization is the widest prefix of a function, such as `github.com/acme/`.
 */
import { splitFile } from "@hearth/symbols";

import { type CallNodes, type WeightedCallTree, nodeTotals } from "../weighted-call-tree.ts";
import { findApplication, likeliestOrganization } from "./application.ts";
import { codePrefixesOf, commonPrefixes, type PrefixEffect, prefixMatcher } from "./code-prefixes.ts";
import { type FunctionName, parseFunctionName } from "./function-name.ts";
import { gopathProjectOf, withoutMajorVersions } from "./go-modules.ts";
import { isPopularLibrary, knownOrigin, type Origin, sharedLibraryOrigin } from "./known-code.ts";
import { fileRank, installedPackageOf, stablePath } from "./source-path.ts";

/** The JSON form of `hearth.v1.OwnCode`, which documents the fields. */
export interface OwnCode {
  readonly prefixes: readonly string[];
  readonly inferredPrefixes: readonly string[];
  readonly rule: "prefixes" | "files" | "position";
}

export interface CodeOrigins {
  /** Whose code each name is: own code, a library, the standard library or the runtime. */
  readonly origins: readonly Origin[];
  /** The parts of each of the tree's names. Names without samples are parsed as empty. */
  readonly parsedNames: readonly FunctionName[];
  readonly ownCode: OwnCode;
  readonly guess: OwnCodeGuess;
}

/**
 * All that a profile as a whole tells about its own code, as JSON data. With it, the origin of each
 * function follows from its name and file.
 */
export interface OwnCodeGuess {
  readonly prefixes: readonly string[];
  readonly program: ProgramTraits;
  readonly rule: OwnCode["rule"];
  /** Own organizations such as `com.acme.` (rule "position"), or framework folders ("files"). */
  readonly organizations: readonly string[];
}

interface ProgramTraits {
  /** Whether any function is recognizably from a language with a runtime, such as Java or Go. */
  readonly isManaged: boolean;
  readonly isJava: boolean;
  readonly isGo: boolean;
  /** Some Python profilers cut every path down to its module, so libraries look like own files. */
  readonly hasShortPaths: boolean;
  /** After `go install`, the main module has a version in its path, like its dependencies. */
  readonly mainModule: string;
  /** If Go's paths don't mark dependencies, this is the application's project. */
  readonly gopathProject: string;
  readonly goPackages: readonly (readonly [string, Origin])[];
}

/**
 * A function as the tree has it. If it has no samples (`isUsed` is false), `name` and `file` are
 * empty.
 */
interface Source {
  readonly text: string;
  readonly name: FunctionName;
  readonly file: string;
  /** Empty unless the function is in a binary of the system. */
  readonly binary: string;
  readonly isUsed: boolean;
  readonly isInKernel: boolean;
}

interface Described extends Pick<Source, "name" | "file" | "isUsed"> {
  /** The origin, if the function's name or file tells it. */
  readonly known: Origin | undefined;
  /** A matching prefix of the tenant marks the function as own or foreign code. */
  readonly effect: PrefixEffect | undefined;
}

const CPP_FILE = /\.(?:cc|cpp|cxx|h|hh|hpp)$/u;
const FULL_PYTHON_PATH = /^(?!\w[\w-]*\/|[\w-]+\.py$|<).*\.py$|-packages\//u;

/**
 * Decides whose code each function is. A plain prefix replaces the guess in the profiles in which
 * it matches a function, so one team's prefixes do not affect the services of another team. A
 * prefix that starts with `+` or `-` adds to the guess or takes from it.
 */
export function findOrigins(
  tree: WeightedCallTree,
  prefixes: readonly string[],
  parse = parseFunctionName,
): CodeOrigins {
  const totals = nodeTotals(tree.parent, tree.self);
  const used = new Uint8Array(tree.names.length);
  for (let node = 1; node < totals.length; node++) if (totals[node]! > 0) used[tree.name[node]!] = 1;
  const sourceAt = sourcesIn(tree, parse);
  const sources = tree.names.map((_, i) => sourceAt(i, used[i] === 1));
  const program = programTraitsOf(tree, totals, sources);
  const functions = describe(sources, { prefixes, program });
  const guess = { prefixes, program, ...chooseRule(tree, totals, functions, program) };
  const guessed = functions.map(guesserOf(guess));
  return {
    origins: functions.map((each, i) => overriddenOrigin(each, guessed[i]!)),
    parsedNames: functions.map(({ name }) => name),
    // The list of all services' functions doesn't ask for this.
    get ownCode() {
      const inferred = functions.filter(
        ({ isUsed, effect }, i) =>
          isUsed && guess.rule !== "prefixes" && guessed[i] === "own" && effect !== "foreign",
      );
      return {
        prefixes,
        inferredPrefixes: commonPrefixes(inferred.map(({ name }) => name)),
        rule: guess.rule,
      };
    },
    guess,
  };
}

/**
 * Applies a guess that was made from another part of the same profile.
 *
 * @param wanted - the indexes of the names whose origins are returned.
 */
export function originsByGuess(
  tree: CallNodes,
  wanted: readonly number[],
  guess: OwnCodeGuess,
  parse = parseFunctionName,
): { origin: Origin; parsed: FunctionName }[] {
  const sourceAt = sourcesIn(tree, parse);
  const sources = wanted.map((i) => sourceAt(i, true));
  const { program } = guess;
  const goPackages = [...goPackageOrigins(goPackageSources(sources), program), ...program.goPackages];
  const guessedOrigin = guesserOf(guess);
  return describe(sources, { ...guess, program: { ...program, goPackages } }).map((each) => ({
    origin: overriddenOrigin(each, guessedOrigin(each)),
    parsed: each.name,
  }));
}

function chooseRule(
  tree: WeightedCallTree,
  totals: Float64Array,
  functions: readonly Described[],
  program: ProgramTraits,
): Pick<OwnCodeGuess, "rule" | "organizations"> {
  if (functions.some(({ effect }) => effect === "only")) return { rule: "prefixes", organizations: [] };
  const hasOwnFile = functions.some(
    ({ name, file, known, effect }) => known === "own" && effect !== "foreign" && (name.file || file),
  );
  if (!hasOwnFile) {
    const { own } = rankOrganizations(tree, totals, functions, functions.map(candidateOf));
    return { rule: "position", organizations: [...own] };
  }
  const folders = functions.map((each) => folderOf(each, program));
  const frameworks = folders.some(Boolean)
    ? rankOrganizations(tree, totals, functions, folders).frameworks
    : [];
  return { rule: "files", organizations: [...frameworks] };
}

function guesserOf({ rule, program, ...guess }: OwnCodeGuess): (described: Described) => Origin {
  // A profile can have as many organizations as functions.
  const organizations = new Set(guess.organizations);
  return (described) => {
    const { name, known } = described;
    if (rule === "prefixes") return name.package === "main" ? "own" : foreign(known);
    if (rule === "files") {
      const folder = folderOf(described, program);
      return folder && (isPopularLibrary(name) || organizations.has(folder))
        ? "library"
        : (known ?? "library");
    }
    if (organizations.has(candidateOf(described))) return "own";
    return known ?? (organizationOf(name) === "" ? "own" : "library");
  };
}

function overriddenOrigin({ effect }: Described, guessed: Origin): Origin {
  if (effect === undefined) return guessed;
  return effect === "foreign" ? foreign(guessed) : "own";
}

function foreign(origin: Origin | undefined): Origin {
  return origin === undefined || origin === "own" ? "library" : origin;
}

/** Returns the folder of a Python function that may be a library's, or else an empty string. */
function folderOf({ name, known }: Described, { hasShortPaths }: ProgramTraits): string {
  return hasShortPaths && known === "own" ? (/^\w+\/(?=.*\.py$)/u.exec(name.file)?.[0] ?? "") : "";
}

/** Returns the organization of a function that may be own code, or else an empty string. */
function candidateOf({ name, known, effect }: Described): string {
  if (effect === "foreign") return "";
  // A Python application may be installed next to its dependencies.
  if (name.file.includes("-packages/") && !isPopularLibrary(name))
    return installedPackageOf(stablePath(name.file)) ?? "";
  return known === undefined || known === "own" ? organizationOf(name) : "";
}

function rankOrganizations(
  tree: WeightedCallTree,
  totals: Float64Array,
  functions: readonly Described[],
  organizations: readonly string[],
): ReturnType<typeof findApplication> {
  return findApplication(
    tree,
    totals,
    functions.map(({ name, known }, i) => ({
      organization: organizations[i]!,
      package: known === "runtime" ? "" : name.package,
      isPopular: organizations[i] !== "" && isPopularLibrary(name),
    })),
  );
}

function organizationOf(name: FunctionName): string {
  return name.syntax === "script" || name.syntax === "plain" ? "" : (codePrefixesOf(name).at(-1) ?? "");
}

function sourcesIn(
  tree: CallNodes,
  parse: typeof parseFunctionName,
): (name: number, isUsed: boolean) => Source {
  const inKernel = kernelFunctions(tree);
  return (i, isUsed) => {
    const text = tree.names[i]!;
    const { binary, source: file } = splitFile(isUsed ? (tree.files?.[i] ?? "") : "");
    return {
      text,
      file,
      binary,
      name: parse(isUsed ? text : "", file),
      isUsed,
      isInKernel: inKernel[i] === 1,
    };
  };
}

function programTraitsOf(
  tree: WeightedCallTree,
  totals: Float64Array,
  sources: readonly Source[],
): ProgramTraits {
  const packages = goPackageSources(sources);
  const mainModule = moduleFolderOf(packages.get("main")?.file ?? "");
  const gopathProject = findGopathProject(tree, totals, sources, packages);
  return {
    isManaged: sources.some(({ name }) => !isNative(name) && revealsLanguage(name)),
    isJava: sources.some(({ name }) => name.syntax === "java"),
    isGo: sources.some(({ name }) => name.package === "runtime" || name.package === "main"),
    hasShortPaths: !sources.some(({ name }) => FULL_PYTHON_PATH.test(name.file)),
    mainModule,
    gopathProject,
    goPackages: [...goPackageOrigins(packages, { mainModule, gopathProject })],
  };
}

/**
 * Debian and other distributions build in a GOPATH, where dependencies have no version in their
 * paths. The application is then the project of `main`. Many profiles have no sample in `main`, so
 * there the position in the stacks decides.
 */
function findGopathProject(
  tree: WeightedCallTree,
  totals: Float64Array,
  sources: readonly Source[],
  packages: ReadonlyMap<string, Source>,
): string {
  const projects = new Map<string, string>();
  for (const [path, { name, file }] of packages) {
    const origin = knownOrigin(name, file);
    if (origin === "library") return "";
    const project = origin === "own" ? gopathProjectOf(file) : "";
    if (project !== "") projects.set(path, project);
  }
  if (projects.size === 0 || projects.has("main")) return projects.get("main") ?? "";
  const members = sources.map(({ name }) => {
    const organization = projects.get(name.package) ?? "";
    return { organization, package: name.package, isPopular: organization !== "" && isPopularLibrary(name) };
  });
  return likeliestOrganization(tree, totals, members);
}

function describe(
  sources: readonly Source[],
  { prefixes, program }: Pick<OwnCodeGuess, "prefixes" | "program">,
): Described[] {
  const { isManaged, isJava, isGo } = program;
  const goPackages = new Map(program.goPackages);
  const originOf = ({ text, name, file, binary, isInKernel }: Source): Origin | undefined => {
    if (text.endsWith("_[k]")) return "runtime";
    // The JVM's profiler puts the binary before a native function: `vdso.clock_gettime`.
    if (isJava && !revealsLanguage(name) && !isGo) return "runtime";
    const known =
      (name.syntax === "go" ? goPackages.get(name.package) : undefined) ?? knownOrigin(name, file);
    if (
      binary !== "" &&
      (known ?? "own") === "own" &&
      (isNative(name) || (!revealsLanguage(name) && !isGoSource({ name, file })))
    )
      return sharedLibraryOrigin(binary);
    if (known !== undefined || !isNative(name)) return known;
    if (isInKernel) return "runtime";
    // A Java class in the default package has a plain name, such as `Main.run`.
    if (/^[A-Z][\w$]*\./u.test(name.short) && isJava) return "own";
    const isOwnCpp = CPP_FILE.test(file) && !isPopularLibrary(name);
    if (!isManaged) return organizationOf(name) === "" || isOwnCpp ? "own" : undefined;
    // In a managed language, native frames belong to the virtual machine or to an extension.
    return organizationOf(name) === "" || name.package.startsWith("java_") ? "runtime" : "library";
  };
  const effectOf = prefixMatcher(prefixes);
  return sources.map((source) => ({
    name: source.name,
    file: source.file,
    isUsed: source.isUsed,
    known: originOf(source),
    effect: source.isUsed ? effectOf(source) : undefined,
  }));
}

/** Decides for whole packages, because some functions of a package have no real file. */
function goPackageOrigins(
  packages: ReadonlyMap<string, Source>,
  { mainModule, gopathProject }: Pick<ProgramTraits, "mainModule" | "gopathProject">,
): Map<string, Origin> {
  return new Map(
    Array.from(packages.values(), ({ name, file }) => {
      const isOwn = mainModule !== "" && moduleFolderOf(file) === mainModule;
      const origin = isOwn ? "own" : (knownOrigin(name, file) ?? "library");
      const project = gopathProject && gopathProjectOf(file);
      return [name.package, project && project !== gopathProject ? foreign(origin) : origin];
    }),
  );
}

/** Picks the function whose file is most likely to be in the folder of its package. */
function goPackageSources(sources: readonly Source[]): Map<string, Source> {
  const best = new Map<string, Source>();
  // Ranking is slow, and the functions of a package share a few files.
  const ranksByPackage = new Map<string, Map<string, number>>();
  for (const source of sources.filter(isGoSource)) {
    const {
      text,
      file,
      name: { package: path },
    } = source;
    const ranks = ranksByPackage.get(path) ?? new Map<string, number>();
    if (ranks.has(file)) continue;
    ranksByPackage.set(path, ranks.set(file, fileRank(text, file)));
    if (!best.has(path) || ranks.get(file)! > ranks.get(best.get(path)!.file)!) best.set(path, source);
  }
  return best;
}

/** Returns a file's module in Go's cache, which is the same for all versions, or else "". */
function moduleFolderOf(file: string): string {
  return withoutMajorVersions(/^[^@]*(?=@v)/u.exec(file)?.[0] ?? "");
}

function isGoSource({ name, file }: Pick<Source, "name" | "file">): boolean {
  return name.syntax === "go" && file.endsWith(".go");
}

function isNative({ syntax }: FunctionName): boolean {
  return syntax === "plain" || syntax === "scoped";
}

/** Any `word.word` parses as Go, so such a name proves nothing about the profile's language. */
function revealsLanguage(name: FunctionName): boolean {
  return name.syntax !== "go" || name.package === "runtime" || name.package.includes("/");
}

/** Flags the names that appear below an entry point of the Linux kernel. */
function kernelFunctions({ names, parent, name }: CallNodes): Uint8Array {
  const isEntry = names.map((text) =>
    /^(?:entry_SYSCALL|asm_(?:exc|sysvec|common)_|el0t?_|ret_from_fork)/u.test(text),
  );
  const flags = new Uint8Array(names.length);
  if (!isEntry.includes(true)) return flags;
  const below = new Uint8Array(parent.length);
  for (let node = 1; node < parent.length; node++) {
    if (below[parent[node]!] === 1 || isEntry[name[node]!]) below[node] = flags[name[node]!] = 1;
  }
  return flags;
}
