/* Says which package a function belongs to, when packages compete to be the application. */
import { ENTRY_POINTS } from "./application.ts";
import { codePrefixesOf } from "./code-prefixes.ts";
import type { FunctionName } from "./function-name.ts";
import { gopathProjectOf, repositoryOf, withoutMajorVersions, withoutModuleVersion } from "./go-modules.ts";
import { knownOrigin, type Origin } from "./known-code.ts";
import { installedPackageOf, stablePath } from "./source-path.ts";

interface Located {
  readonly name: FunctionName;
  readonly file: string;
}

/** `repository` is empty if the files of the Go package are the user's own. */
export type GoPackage = readonly [path: string, origin: Origin, repository: string];

/** Matches the short name of a function with which a program starts. */
const ENTRY_POINT = /^(?:<(?:module|main|top \(required\))> |(?:\w{1,100}(?:\.|::))?main$)/u;

/**
 * Returns the package of a function that is in no {@link GoPackage} with a repository. Own files,
 * the standard library and the runtime have none.
 *
 * @param known - the origin, if the function's name or file tells it.
 * @param hasShortPaths - whether Python's libraries look like own folders.
 */
export function packageOf(
  { name, file }: Located,
  known: Origin | undefined,
  hasShortPaths: boolean,
): string {
  if (known === "standard" || known === "runtime") return "";
  if (known === "library") {
    // The packages of an npm scope, and the one that is named like the scope, are one project.
    const installed = installedPackageOf(stablePath(name.file))?.replace(/\/@([^/]+\/).*/u, "/$1");
    return installed ?? (file.endsWith(".rs") ? organizationOf(name) : "");
  }
  if (known === undefined || (name.file || file) === "") return organizationOf(name);
  const folder = hasShortPaths ? /^\w+\/(?=.*\.py$)/u.exec(name.file)?.[0] : undefined;
  return folder ?? (ENTRY_POINT.test(name.short) ? ENTRY_POINTS : "");
}

/** An organization is the widest prefix of a function, such as `github.com/acme/`. */
export function organizationOf(name: FunctionName): string {
  return name.syntax === "script" || name.syntax === "plain" ? "" : (codePrefixesOf(name).at(-1) ?? "");
}

/** Distributions such as Debian build Go in a GOPATH, where dependencies look like own files. */
export function isGopath(functions: readonly Located[]): boolean {
  const origins = functions.map(({ name, file }) => knownOrigin(name, file));
  return (
    !origins.includes("library") &&
    functions.some(({ file }, i) => origins[i] === "own" && gopathProjectOf(file) !== "")
  );
}

/** Describes whole Go packages by one function of each, because some have no real file. */
export function goPackagesOf(functions: readonly Located[], inGopath: boolean): GoPackage[] {
  return functions.map(({ name, file }): GoPackage => {
    const origin = knownOrigin(name, file) ?? "library";
    if (origin === "library") return [name.package, origin, repositoryOf(withoutModuleVersion(name.package))];
    if (origin !== "own") return [name.package, origin, ""];
    // After `go install`, only its folder tells to which module `main` belongs.
    const folder = moduleFolderOf(file);
    const sibling =
      folder && functions.find((each) => each.name !== name && moduleFolderOf(each.file) === folder);
    if (sibling) return [name.package, origin, repositoryOf(withoutModuleVersion(sibling.name.package))];
    return [name.package, origin, inGopath ? gopathProjectOf(file) : ""];
  });
}

/** Returns a file's module in Go's cache, which is the same for all versions, or else "". */
function moduleFolderOf(file: string): string {
  return withoutMajorVersions(/^[^@]*(?=@v)/u.exec(file)?.[0] ?? "");
}
