/** Prefixes of names and files, with which users say what their own code is. */
import type { FunctionName } from "./function-name.ts";
import { withoutModuleVersion } from "./go-modules.ts";
import { installedPackageOf, stablePath } from "./source-path.ts";

/** A shaded jar moves its libraries under such a prefix, as in `acme.com.google.gson`. */
export const SHADING = /^(?:\w{4,}\.(?=(?:com|org|net|jakarta)\.)|[\w.]*\.shaded\.)/u;

/**
 * The effect of a prefix on the code that it matches. Without a sign, that is the `only` own code.
 * With a leading `+`, it is `own` code in addition to the rest, and with `-`, it is `foreign`.
 */
export type PrefixEffect = "only" | "own" | "foreign";

const MAX_COMMON_PREFIXES = 20;
const MAX_PATH_LENGTH = 600;

/**
 * Returns the prefixes that would mark a function together with its neighbors, from the narrowest
 * to the widest. The last one is its organization, such as `github.com/acme/` or `com.acme.`, or
 * else its folder or installed package.
 */
export function codePrefixesOf({ syntax, package: pkg, file }: FunctionName): string[] {
  if (syntax === "script") {
    const path = stablePath(file);
    const installed = installedPackageOf(path);
    return distinct(installed ? [installed] : [path, path.slice(0, path.lastIndexOf("/") + 1)]);
  }
  if (pkg === "") return [];
  if (syntax === "go") {
    const host = /^(?:(?:github\.com|gitlab\.com|bitbucket\.org|codeberg\.org)\/)?[^/]*\//u;
    return distinct([`${pkg}.`, host.exec(pkg)?.[0] ?? ""]);
  }
  if (syntax === "java") {
    const domain = /^(?:(?:com|org|net|dev|edu|\w\w)\.(?:github\.|co\.|com\.|apache\.|eclipse\.)?)?\w*/u;
    const shading = SHADING.exec(pkg)?.[0] ?? "";
    return distinct([`${pkg}.`, `${shading}${domain.exec(pkg.slice(shading.length))?.[0]}.`]);
  }
  if (syntax === "dotnet") return distinct([pkg, pkg.replace(/\..*/u, "")]);
  // A capital letter marks a C++ class outside any namespace.
  return syntax === "scoped" && /^[a-z]/u.test(pkg) ? [`${pkg}::`] : [];
}

/** Returns a few prefixes that together match the functions, and little else. */
export function commonPrefixes(names: readonly FunctionName[]): string[] {
  const groups = new Map<string, string>();
  const latest = new Map<string, FunctionName>();
  for (const name of names) {
    // The functions of a package and file all have the same prefixes.
    const before = latest.get(name.package);
    if (before?.file === name.file && before.syntax === name.syntax) continue;
    latest.set(name.package, name);
    const prefixes = codePrefixesOf(name);
    if (prefixes.length === 0) continue;
    // Scripts are grouped by their top folder, and other code by its organization.
    const isScript = name.syntax === "script";
    const widest = prefixes.at(-1)!;
    const group =
      (isScript && !installedPackageOf(widest) && /^(?:\.*\/)?[^/]+\//u.exec(widest)?.[0]) || widest;
    const prefix = isScript || name.syntax === "go" ? prefixes[isScript ? prefixes.length - 1 : 0]! : widest;
    groups.set(group, commonFolder(groups.get(group) ?? prefix, prefix));
  }
  const all = [...new Set(groups.values())].sort();
  let covering: string | undefined;
  return all
    .filter((prefix) => (covering !== undefined && prefix.startsWith(covering) ? false : (covering = prefix)))
    .slice(0, MAX_COMMON_PREFIXES);
}

/** Returns a function that tells what the longest matching prefix says about a function. */
export function prefixMatcher(
  entries: readonly string[],
): (source: { text: string; name: FunctionName; file: string; binary: string }) => PrefixEffect | undefined {
  const rules = entries
    .map((entry): { prefix: string; effect: PrefixEffect } => {
      const effect = entry.startsWith("+") ? "own" : entry.startsWith("-") ? "foreign" : "only";
      return { prefix: effect === "only" ? entry : entry.slice(1), effect };
    })
    .filter(({ prefix }) => prefix !== "")
    .map((rule) => ({ ...rule, stable: stablePath(rule.prefix.slice(0, MAX_PATH_LENGTH)) }))
    .map((rule) => ({ ...rule, anyVersion: withoutModuleVersion(rule.stable) }))
    .sort((a, b) => b.prefix.length - a.prefix.length);
  return ({ text, name, file, binary }) => {
    if (rules.length === 0) return undefined;
    const spellings = [...spellingsOf(text, name, file), binary];
    // Dependencies are often installed inside the application's folder. A prefix such as `/app/`
    // must not match them, so a dependency matches only a prefix that names the dependency itself.
    const installed = [name.file, file].map(
      (path) =>
        /^(?:.*\/)?(?:node_modules|\w+-packages|gems|vendor|lib\/python[\d.]+)\//u.exec(path)?.[0] ?? "",
    );
    const exact = rules.find(
      ({ prefix, stable }) =>
        !installed.some((folder) => folder.startsWith(prefix) && folder !== prefix) &&
        spellings.some((spelling) => spelling.startsWith(prefix) || spelling.startsWith(stable)),
    );
    if (name.syntax !== "go") return exact?.effect;
    // A prefix that names a module goes on matching it after a new major version.
    const path = withoutModuleVersion(name.forms[0]!);
    const loose = rules.find(({ anyVersion }) => path.startsWith(anyVersion));
    return (loose && loose.anyVersion.length > (exact?.anyVersion.length ?? 0) ? loose : exact)?.effect;
  };
}

function spellingsOf(text: string, name: FunctionName, file: string): string[] {
  const paths = [name.file, file.slice(0, MAX_PATH_LENGTH)].filter(Boolean).map(stablePath);
  const modules = paths.map((path) => path.replace(/^(?:\.|node_modules|\w+-packages|gems|vendor)\//u, ""));
  return [text.replace(/^</u, ""), name.forms[0] ?? "", file, ...paths, ...modules];
}

function commonFolder(a: string, b: string): string {
  if (a === b) return a;
  let length = 0;
  while (length < a.length && a[length] === b[length]) length++;
  return a.slice(0, a.lastIndexOf("/", length - 1) + 1);
}

function distinct(prefixes: readonly string[]): string[] {
  return [...new Set(prefixes)].filter((prefix) => prefix !== "" && prefix !== "/");
}
