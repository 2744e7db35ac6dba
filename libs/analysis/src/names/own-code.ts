/*
 * Three rules decide which functions are the application's own, in this order: the tenant's
 * prefixes, the paths of source files, and the position of the code in the stacks.
 */
import { type WeightedCallTree, nodeTotals } from "../weighted-call-tree.ts";
import { findApplication } from "./application.ts";
import { codePrefixesOf, commonPrefixes, type Mark, markOf } from "./code-prefixes.ts";
import { type FunctionName, parseFunctionName } from "./function-name.ts";
import { isPopularLibrary, knownOwner, type Owner } from "./known-code.ts";
import { installedPackageOf, stablePath } from "./source-path.ts";

/** The JSON form of `hearth.v1.OwnCode`, which documents the fields. */
export interface OwnCode {
  readonly prefixes: readonly string[];
  readonly inferredPrefixes: readonly string[];
  readonly rule: "prefixes" | "files" | "position";
}

export interface Ownership {
  /** The owner of each of the tree's names. */
  readonly owners: readonly Owner[];
  /** The parts of each of the tree's names. Names without a value are parsed as empty. */
  readonly parsedNames: readonly FunctionName[];
  readonly ownCode: OwnCode;
}

interface Described {
  readonly name: FunctionName;
  /** The owner, if the function's name or file tells it. */
  readonly known: Owner | undefined;
  readonly mark: Mark | undefined;
  readonly isUsed: boolean;
}

interface Guess {
  readonly owners: readonly Owner[];
  readonly rule: OwnCode["rule"];
}

const CPP_FILE = /\.(?:cc|cpp|cxx|h|hh|hpp)$/u;

/**
 * Decides whose code each function is. A plain prefix replaces the guess in the profiles in which
 * it matches a function, so one team's prefixes do not affect the services of another team. A
 * prefix that starts with `+` or `-` adds to the guess or takes from it.
 */
export function findOwners(
  tree: WeightedCallTree,
  prefixes: readonly string[],
  parse = parseFunctionName,
): Ownership {
  const totals = nodeTotals(tree.parent, tree.self);
  const functions = describe(tree, totals, prefixes, parse);
  const guess = functions.some(({ mark }) => mark === "only")
    ? onlyMarked(functions)
    : (byFiles(tree, totals, functions) ?? byPosition(tree, totals, functions));
  const owners = functions.map(({ mark }, i): Owner => {
    const owner = guess.owners[i]!;
    if (mark === undefined) return owner;
    return mark === "foreign" ? foreign(owner) : "own";
  });
  const guessed = functions.filter(
    ({ isUsed, mark }, i) =>
      isUsed && guess.rule !== "prefixes" && guess.owners[i] === "own" && mark !== "foreign",
  );
  const inferredPrefixes = commonPrefixes(guessed.map(({ name }) => name));
  const parsedNames = functions.map(({ name }) => name);
  return { owners, parsedNames, ownCode: { prefixes, inferredPrefixes, rule: guess.rule } };
}

function foreign(owner: Owner | undefined): Owner {
  return owner === undefined || owner === "own" ? "library" : owner;
}

function onlyMarked(functions: readonly Described[]): Guess {
  const owners = functions.map(({ name, known }) => (name.package === "main" ? "own" : foreign(known)));
  return { owners, rule: "prefixes" };
}

/** Returns undefined if no file belongs to the application. */
function byFiles(
  tree: WeightedCallTree,
  totals: Float64Array,
  functions: readonly Described[],
): Guess | undefined {
  const hasOwnFile = functions.some(
    ({ name, known, mark }, i) => known === "own" && mark !== "foreign" && (name.file || tree.files?.[i]),
  );
  if (!hasOwnFile) return undefined;
  // Some Python profilers cut every path down to its module, so libraries look like own files.
  const isShortened = !functions.some(({ name }) =>
    /^(?!\w[\w-]*\/|[\w-]+\.py$|<).*\.py$|-packages\//u.test(name.file),
  );
  const folders = functions.map(({ name, known }) =>
    isShortened && known === "own" ? (/^\w+\/(?=.*\.py$)/u.exec(name.file)?.[0] ?? "") : "",
  );
  const frameworks = folders.some(Boolean) ? contest(tree, totals, functions, folders).frameworks : undefined;
  const owners = functions.map(({ name, known }, i) =>
    folders[i] && (isPopularLibrary(name) || frameworks?.has(folders[i])) ? "library" : (known ?? "library"),
  );
  return { owners, rule: "files" };
}

function byPosition(tree: WeightedCallTree, totals: Float64Array, functions: readonly Described[]): Guess {
  const organizations = functions.map(({ name, known, mark }) => {
    if (mark === "foreign") return "";
    // A Python application may be installed next to its dependencies.
    if (name.file.includes("-packages/") && !isPopularLibrary(name))
      return installedPackageOf(stablePath(name.file)) ?? "";
    return known === undefined || known === "own" ? organizationOf(name) : "";
  });
  const { own } = contest(tree, totals, functions, organizations);
  const owners = functions.map(({ name, known }, i): Owner => {
    if (own.has(organizations[i]!)) return "own";
    return known ?? (organizationOf(name) === "" ? "own" : "library");
  });
  return { owners, rule: "position" };
}

function contest(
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
      isPopular: isPopularLibrary(name),
    })),
  );
}

function organizationOf(name: FunctionName): string {
  return name.syntax === "script" || name.syntax === "plain" ? "" : (codePrefixesOf(name).at(-1) ?? "");
}

function describe(
  tree: WeightedCallTree,
  totals: Float64Array,
  prefixes: readonly string[],
  parse: typeof parseFunctionName,
): Described[] {
  const used = new Uint8Array(tree.names.length);
  for (let node = 1; node < totals.length; node++) if (totals[node]! > 0) used[tree.name[node]!] = 1;
  const fileOf = (i: number): string => (used[i] === 1 ? (tree.files?.[i] ?? "") : "");
  const names = tree.names.map((text, i) => parse(used[i] === 1 ? text : "", fileOf(i)));
  const isManaged = names.some((name) => !isNative(name) && revealsLanguage(name));
  const isJava = names.some(({ syntax }) => syntax === "java");
  const isGo = names.some((name) => name.package === "runtime" || name.package === "main");
  const inKernel = kernelFunctions(tree);
  const goPackages = goPackageOwners(names, fileOf);
  const ownerOf = (name: FunctionName, i: number): Owner | undefined => {
    if (tree.names[i]!.endsWith("_[k]")) return "runtime";
    // The JVM's profiler puts the binary before a native function: `vdso.clock_gettime`.
    if (isJava && !revealsLanguage(name) && !isGo) return "runtime";
    const known =
      (name.syntax === "go" ? goPackages.get(name.package) : undefined) ?? knownOwner(name, fileOf(i));
    if (known !== undefined || !isNative(name)) return known;
    if (inKernel[i] === 1) return "runtime";
    // A Java class in the default package has a plain name, such as `Main.run`.
    if (/^[A-Z][\w$]*\./u.test(name.short) && isJava) return "own";
    const isOwnCpp = CPP_FILE.test(fileOf(i)) && !isPopularLibrary(name);
    if (!isManaged) return organizationOf(name) === "" || isOwnCpp ? "own" : undefined;
    // In a managed language, native frames belong to the virtual machine or to an extension.
    return organizationOf(name) === "" || name.package.startsWith("java_") ? "runtime" : "library";
  };
  const marks = markOf(prefixes);
  return names.map((name, i) => ({
    name,
    known: ownerOf(name, i),
    mark: used[i] === 1 ? marks(tree.names[i]!, name, fileOf(i)) : undefined,
    isUsed: used[i] === 1,
  }));
}

/** Decides for whole packages, because some functions of a package have no real file. */
function goPackageOwners(
  names: readonly FunctionName[],
  fileOf: (index: number) => string,
): Map<string, Owner> {
  const sources = names.flatMap((name, i) =>
    name.syntax === "go" && fileOf(i).endsWith(".go") ? [{ name, file: fileOf(i) }] : [],
  );
  // After `go install`, the main module has a version in its path, like its dependencies.
  const mainModule = /^[^@]*@v[^/]*\//u.exec(
    sources.find(({ name }) => name.package === "main")?.file ?? "",
  )?.[0];
  return new Map(
    sources.map(({ name, file }) => {
      const isOwn = mainModule !== undefined && file.startsWith(mainModule);
      return [name.package, isOwn ? "own" : (knownOwner(name, file) ?? "library")];
    }),
  );
}

function isNative({ syntax }: FunctionName): boolean {
  return syntax === "plain" || syntax === "scoped";
}

/** Any `word.word` parses as Go, so such a name proves nothing about the profile's language. */
function revealsLanguage(name: FunctionName): boolean {
  return name.syntax !== "go" || name.package === "runtime" || name.package.includes("/");
}

/** Flags the names that appear below an entry point of the Linux kernel. */
function kernelFunctions({ names, parent, name }: WeightedCallTree): Uint8Array {
  const isEntry = names.map((text) =>
    /^(?:entry_SYSCALL|asm_(?:exc|sysvec|common)_|el0t?_|ret_from_fork)/u.test(text),
  );
  const flags = new Uint8Array(names.length);
  const below = new Uint8Array(parent.length);
  for (let node = 1; node < parent.length; node++) {
    if (below[parent[node]!] === 1 || isEntry[name[node]!]) below[node] = flags[name[node]!] = 1;
  }
  return flags;
}
