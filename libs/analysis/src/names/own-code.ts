/*
 * Three rules decide which functions are the application's own, in this order: the name or path
 * prefixes that the tenant has configured, the paths of source files, and the position of the code
 * in the stacks. The third rule adds a package if the files reveal next to no own code, as in Java
 * or in a program that was installed as a package.
 */
import { heap } from "@hearth/columns";
import { splitFile } from "@hearth/symbols";

import { type CallNodes, type WeightedCallTree, nodeTotals } from "../weighted-call-tree.ts";
import { type Application, ENTRY_POINTS, findApplication, type Member } from "./application.ts";
import { commonPrefixes, type PrefixEffect, prefixMatcher } from "./code-prefixes.ts";
import { type FunctionName, parseFunctionName } from "./function-name.ts";
import { FunctionRoles, ownCallers } from "./function-roles.ts";
import { knownOrigin, type Origin, reputationOf, sharedLibraryOrigin } from "./known-code.ts";
import { type GoPackage, goPackagesOf, isGopath, organizationOf, packageOf } from "./packages.ts";
import { fileRank } from "./source-path.ts";

/** The JSON form of `hearth.v1.OwnCode`, which documents the fields. */
export interface OwnCode {
  readonly prefixes: readonly string[];
  readonly inferredPrefixes: readonly string[];
  readonly rule: "prefixes" | "files" | "position";
}

/** Says what is known about own code before a profile is read. */
export interface OwnCodeHints {
  /** The name or path prefixes with which the tenant has marked functions as its own code. */
  readonly prefixes?: readonly string[] | undefined;
  /** The result of {@link applicationOf} for the service. Without it, the profile decides. */
  readonly application?: Application | undefined;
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
  readonly application: Application;
}

interface ProgramTraits {
  /** Whether any function is recognizably from a language with a runtime, such as Java or Go. */
  readonly isManaged: boolean;
  readonly isJava: boolean;
  readonly isGo: boolean;
  /** Some Python profilers cut every path down to its module, so libraries look like own files. */
  readonly hasShortPaths: boolean;
  /** See {@link isGopath}. */
  readonly isGopath: boolean;
  readonly goPackages: readonly GoPackage[];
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
  /** The package with which the function competes to be the application, or an empty string. */
  readonly package: string;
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
  { prefixes = [], application }: OwnCodeHints,
  parse = parseFunctionName,
): CodeOrigins {
  const { functions, program } = examine(tree, prefixes, parse);
  const guess = { prefixes, program, ...chooseRule(tree, functions, program, application) };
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
 * Finds the packages that behave like the application, for {@link OwnCodeHints}.
 *
 * @param hints.application - an earlier result, which wins a close contest.
 */
export function applicationOf(
  tree: WeightedCallTree,
  { prefixes = [], application }: OwnCodeHints,
): Application {
  const { functions, program } = examine(tree, prefixes, parseFunctionName);
  return chooseApplication(tree, functions, program, application);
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
  const added = goPackagesOf(goPackageSources(sources), program.isGopath);
  const goPackages = [...added, ...program.goPackages];
  const guessedOrigin = guesserOf(guess);
  return describe(sources, { ...guess, program: { ...program, goPackages } }).map((each) => ({
    origin: overriddenOrigin(each, guessedOrigin(each)),
    parsed: each.name,
  }));
}

function examine(
  tree: WeightedCallTree,
  prefixes: readonly string[],
  parse: typeof parseFunctionName,
): { functions: Described[]; program: ProgramTraits } {
  const totals = nodeTotals(tree.parent, tree.self);
  const used = new Uint8Array(tree.names.length);
  for (let node = 1; node < totals.length; node++) if (totals[node]! > 0) used[tree.name[node]!] = 1;
  const sourceAt = sourcesIn(tree, parse);
  const sources = tree.names.map((_, i) => sourceAt(i, used[i] === 1));
  const program = programTraitsOf(sources);
  return { functions: describe(sources, { prefixes, program }), program };
}

function chooseRule(
  tree: WeightedCallTree,
  functions: readonly Described[],
  program: ProgramTraits,
  given: Application | undefined,
): Pick<OwnCodeGuess, "rule" | "application"> {
  if (functions.some(({ effect }) => effect === "only"))
    return { rule: "prefixes", application: { own: [], frameworks: [] } };
  const application = given ?? chooseApplication(tree, functions, program);
  const addsCode = functions.some((each) => each.known !== "own" && application.own.includes(each.package));
  const goesByFiles = !addsCode && !program.isGopath && functions.some(hasOwnFile);
  return { rule: goesByFiles ? "files" : "position", application };
}

function chooseApplication(
  tree: WeightedCallTree,
  functions: readonly Described[],
  program: ProgramTraits,
  previous?: Application,
): Application {
  const members = functions.map(({ name, known, effect, ...each }): Member => {
    const pkg = effect === "foreign" ? "" : each.package;
    const reputation = name.package === "main" ? "main" : pkg && reputationOf(name);
    return {
      package: pkg,
      callee: known === "runtime" ? "" : name.package,
      reputation: pkg === ENTRY_POINTS || reputation === "" ? "popular" : reputation,
      isInstalled: known === "library",
    };
  });
  const isOwn = functions.map((each) => each.package === "" && hasOwnFile(each) && !program.isGopath);
  return findApplication(tree, members, { isOwnStack: ownStacks(tree, functions, isOwn), previous });
}

/** Flags the nodes below an own function, unless that has only passed a request on. */
function ownStacks(tree: CallNodes, functions: readonly Described[], isOwn: readonly boolean[]): Uint8Array {
  if (!isOwn.includes(true)) return new Uint8Array(0);
  const roles = new FunctionRoles();
  for (const [i, { name, known }] of functions.entries())
    roles.add(tree.names[i]!, isOwn[i] ? "own" : foreign(known), name);
  return new Uint8Array(ownCallers(tree, roles, heap).map((caller) => Number(caller !== 0)));
}

function hasOwnFile({ name, file, known, effect }: Described): boolean {
  return known === "own" && effect !== "foreign" && (name.file || file) !== "";
}

function guesserOf({ rule, program, application }: OwnCodeGuess): (described: Described) => Origin {
  const { own, frameworks } = application;
  return ({ name, known, package: pkg }) => {
    if (rule === "prefixes") return name.package === "main" ? "own" : foreign(known);
    if (own.includes(pkg)) return "own";
    if (known === undefined) return rule === "position" && organizationOf(name) === "" ? "own" : "library";
    if (known !== "own" || pkg === "" || pkg === ENTRY_POINTS || name.package === "main") return known;
    // In a GOPATH and with Python's short paths, a dependency looks like an own folder.
    if (name.syntax === "go") return program.isGopath && own.length > 0 ? "library" : "own";
    const isLibrary =
      name.syntax === "script" && (reputationOf(name) !== "unknown" || frameworks.includes(pkg));
    return isLibrary ? "library" : "own";
  };
}

function overriddenOrigin({ effect }: Described, guessed: Origin): Origin {
  if (effect === undefined) return guessed;
  return effect === "foreign" ? foreign(guessed) : "own";
}

function foreign(origin: Origin | undefined): Origin {
  return origin === undefined || origin === "own" ? "library" : origin;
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

function programTraitsOf(sources: readonly Source[]): ProgramTraits {
  const packages = goPackageSources(sources);
  const inGopath = isGopath(packages);
  return {
    isManaged: sources.some(({ name }) => !isNative(name) && revealsLanguage(name)),
    isJava: sources.some(({ name }) => name.syntax === "java"),
    isGo: sources.some(({ name }) => name.package === "runtime" || name.package === "main"),
    hasShortPaths: !sources.some(({ name }) => FULL_PYTHON_PATH.test(name.file)),
    isGopath: inGopath,
    goPackages: goPackagesOf(packages, inGopath),
  };
}

function describe(
  sources: readonly Source[],
  { prefixes, program }: Pick<OwnCodeGuess, "prefixes" | "program">,
): Described[] {
  const { isManaged, isJava, isGo } = program;
  const goPackages = new Map(program.goPackages.map((each) => [each[0], each]));
  const goPackageAt = ({ syntax, package: path }: FunctionName): GoPackage | undefined =>
    syntax === "go" ? goPackages.get(path) : undefined;
  const originOf = ({ text, name, file, binary, isInKernel }: Source): Origin | undefined => {
    if (text.endsWith("_[k]")) return "runtime";
    // The JVM's profiler puts the binary before a native function: `vdso.clock_gettime`.
    if (isJava && !revealsLanguage(name) && !isGo) return "runtime";
    const known = goPackageAt(name)?.[1] ?? knownOrigin(name, file);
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
    const isOwnCpp = CPP_FILE.test(file) && reputationOf(name) === "unknown";
    if (!isManaged) return organizationOf(name) === "" || isOwnCpp ? "own" : undefined;
    // In a managed language, native frames belong to the virtual machine or to an extension.
    return organizationOf(name) === "" || name.package.startsWith("java_") ? "runtime" : "library";
  };
  const effectOf = prefixMatcher(prefixes);
  return sources.map((source) => {
    const { name, file, isUsed } = source;
    const known = originOf(source);
    const pkg = goPackageAt(name)?.[2] || packageOf(source, known, program.hasShortPaths);
    return { name, file, isUsed, known, package: pkg, effect: isUsed ? effectOf(source) : undefined };
  });
}

/** Picks, for each package, the function whose file is most likely to be in its folder. */
function goPackageSources(sources: readonly Source[]): Source[] {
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
  return [...best.values()];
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
