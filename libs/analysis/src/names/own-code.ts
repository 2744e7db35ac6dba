/*
 * A name does not tell whether `github.com/acme/shop` is the application or a dependency, but its
 * position in the stacks does. On the way from the root to the leaf, the first code that is not a
 * known framework is usually the application. Unknown code that only appears closer to the leaf is
 * a library.
 */
import { type WeightedCallTree, nodeTotals } from "../weighted-call-tree.ts";
import { type FunctionName, parseFunctionName } from "./function-name.ts";
import { knownOwner, type Owner } from "./known-code.ts";

export interface OwnCode {
  /** The prefixes that the tenant has set. */
  readonly prefixes: readonly string[];
  /** The prefixes that were inferred from the stacks, because no function matched `prefixes`. */
  readonly inferredPrefixes: readonly string[];
}

export interface Ownership {
  /** The owner of each of the tree's names. */
  readonly owners: readonly Owner[];
  readonly ownCode: OwnCode;
}

interface Described {
  readonly name: FunctionName;
  readonly known: Owner | undefined;
}

/**
 * Each stack's value is credited to the first organization (see `organizationOf`) on it that is not
 * a known library. An organization counts as own code if it is credited with at least this fraction
 * of the value of the top organization.
 */
const MIN_RELATIVE_VALUE = 0.25;

/**
 * Decides whose code each function is. If any function matches the tenant's `prefixes`, those
 * prefixes define the own code. Otherwise, own code is inferred from the stacks. As a result, one
 * team's prefixes do not affect the services of another team.
 */
export function findOwners(tree: WeightedCallTree, prefixes: readonly string[]): Ownership {
  const totals = nodeTotals(tree.parent, tree.self);
  const used = new Uint8Array(tree.names.length);
  for (let node = 1; node < totals.length; node++) if (totals[node]! > 0) used[tree.name[node]!] = 1;
  const functions = describe(tree, used);
  const matches = functions.map(({ name }, i) => used[i] === 1 && hasPrefix(tree.names[i]!, name, prefixes));
  if (matches.includes(true)) {
    const owners = functions.map(({ name, known }, i): Owner => {
      if (matches[i] || name.package === "main") return "own";
      return known === undefined || known === "own" ? "library" : known;
    });
    return { owners, ownCode: { prefixes, inferredPrefixes: [] } };
  }
  const inferred = outermostOrganizations(tree, totals, functions);
  const owners = functions.map(({ name, known }): Owner => {
    const organization = organizationOf(name);
    return known ?? (organization === "" || inferred.has(organization) ? "own" : "library");
  });
  return { owners, ownCode: { prefixes, inferredPrefixes: [...inferred].sort() } };
}

function describe(tree: WeightedCallTree, used: Uint8Array): Described[] {
  const functions = tree.names.map((text, i): Described => {
    const name = parseFunctionName(used[i] === 1 ? text : "", tree.files?.[i]);
    return { name, known: text.endsWith("_[k]") ? "runtime" : knownOwner(name) };
  });
  const isManaged = functions.some(({ name }) => !isNative(name) && revealsLanguage(name));
  const inKernel = kernelFunctions(tree);
  const isJava = functions.some(({ name }) => name.syntax === "java");
  return functions.map(({ name, known }, i) => {
    if (known !== undefined || !isNative(name)) return { name, known };
    if (inKernel[i] === 1) return { name, known: "runtime" };
    // A Java class in the default package has a plain name, such as `Main.run`.
    if (!isManaged || (isJava && /^[A-Z][\w$]*\./u.test(name.short))) return { name, known };
    // In a managed language, native frames belong to the virtual machine or to an extension.
    return {
      name,
      known: organizationOf(name) === "" || name.package.startsWith("java_") ? "runtime" : "library",
    };
  });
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

function hasPrefix(text: string, { forms, file }: FunctionName, prefixes: readonly string[]): boolean {
  if (prefixes.length === 0) return false;
  // Dependencies are often installed inside the application's folder. A prefix such as `/app/` must
  // not match them, so a dependency matches only a prefix that names the dependency itself.
  const installed = /^.*(?:node_modules|-packages|gems|vendor)\//u.exec(file)?.[0] ?? "";
  const spellings = [
    text.replace(/^</u, ""),
    forms[0] ?? "",
    file,
    file.slice(installed.length).replace(/^\.\//u, ""),
  ];
  return prefixes.some(
    (prefix) => !installed.startsWith(prefix) && spellings.some((spelling) => spelling.startsWith(prefix)),
  );
}

/**
 * Returns the function's organization: the package prefix that it shares with other code by the
 * same authors, such as `github.com/acme/` or `com.acme.`. Returns an empty string if the name
 * reveals none.
 */
function organizationOf({ syntax, package: pkg }: FunctionName): string {
  switch (syntax) {
    case "go":
      return /^(?:(?:github\.com|gitlab\.com|bitbucket\.org|codeberg\.org)\/)?[^/]*\/?/u.exec(pkg)?.[0] ?? "";
    case "java":
      if (pkg === "") return "";
      return `${/^(?:(?:com|org|net|dev|edu|\w\w)\.(?:github\.|co\.|com\.)?)?\w*/u.exec(pkg)?.[0]}.`;
    case "dotnet":
      return pkg.replace(/\..*/u, "");
    case "scoped":
      // A capital letter marks a C++ class outside any namespace.
      return /^[a-z]/u.test(pkg) ? `${pkg}::` : "";
    default:
      return "";
  }
}

function outermostOrganizations(
  tree: WeightedCallTree,
  totals: Float64Array,
  functions: readonly Described[],
): Set<string> {
  // Go's package `main` is skipped, because it does not reveal the path of its module.
  const candidates = functions.map(({ name, known }) => {
    const isLocalModule = known === "own" && name.package !== "main";
    return known === undefined || isLocalModule ? organizationOf(name) : "";
  });
  const values = new Map<string, number>();
  const isClaimed = new Uint8Array(totals.length);
  for (let node = 1; node < totals.length; node++) {
    const candidate = candidates[tree.name[node]!]!;
    isClaimed[node] = isClaimed[tree.parent[node]!]!;
    if (isClaimed[node] === 1 || candidate === "") continue;
    isClaimed[node] = 1;
    values.set(candidate, (values.get(candidate) ?? 0) + totals[node]!);
  }
  const ranked = [...values].sort((a, b) => b[1] - a[1]);
  const minValue = (ranked[0]?.[1] ?? 0) * MIN_RELATIVE_VALUE;
  return new Set(ranked.filter(([, value]) => value >= minValue).map(([prefix]) => prefix));
}
