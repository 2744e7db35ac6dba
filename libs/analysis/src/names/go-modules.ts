/*
 * From version 2 on, a Go module has its major version in its path, so an upgrade renames all of
 * its functions. The version cannot simply be dropped: users search for the real names, and
 * packages such as `api/v2` and `api/v3` look the same but live side by side. We therefore join two
 * packages only if one has replaced the other, and use the names of the newer profile.
 */
import { largest } from "../statistics.ts";

/** Matches the `/v2` in `example.com/mod/v2/pkg`, and the `.v3` in `gopkg.in/yaml.v3`. */
const MAJOR_VERSION = /\/v(?:[2-9]|[1-9]\d{1,3})(?![^/.])|(?<=gopkg\.in\/[\w/-]{1,100})(?:\.|%2e)v\d{1,4}/gu;
const VERSIONED_MODULE =
  /^((?:github\.com|gitlab\.com|bitbucket\.org|codeberg\.org)\/[^/]+\/[^/]+|[^/.]+\.[^/]+\/[^/]+|[^/]+)(?:\/|\.|%2e)v\d+(?![^/.])/u;

const PROJECT =
  /(?:^|\/src\/)((?:github\.com|gitlab\.com|bitbucket\.org|codeberg\.org)\/[^/]+\/[^/]+|[\w-]+\.[a-z][a-z.-]*)\//u;

/**
 * Returns the project of a file that lies at its import path, as in a GOPATH, or else "". A project
 * is a repository on a public host, or all the code of any other host.
 */
export function gopathProjectOf(file: string): string {
  return PROJECT.exec(file.slice(0, 600))?.[1] ?? "";
}

const MODULE =
  /^(?:(?:github\.com|gitlab\.com|bitbucket\.org|codeberg\.org|golang\.org)\/)?[^/]+(?:\/[^/]+)?/u;

/** Returns the repository of an import path, which is the same for all versions of its modules. */
export function repositoryOf(path: string): string {
  return MODULE.exec(path)?.[0] ?? path;
}

/** Drops all that may be a major version from the path of a package or a folder. */
export function withoutMajorVersions(path: string): string {
  return path.replaceAll(MAJOR_VERSION, "");
}

/** Drops a major version that directly follows the repository, where only a module has one. */
export function withoutModuleVersion(path: string): string {
  return path.replace(VERSIONED_MODULE, "$1");
}

/**
 * Maps the functions of replaced packages to their names in the new package, if it has them.
 *
 * @param names - function identities, which may repeat.
 * @param older - the cost of each name in the older profile, callees included.
 */
export function upgradedGoNames(
  names: readonly string[],
  { older, newer }: { readonly older: ArrayLike<number>; readonly newer: ArrayLike<number> },
): Map<string, string> {
  const packages = new Map<string, { path: string; older: number; newer: number; names: string[] }>();
  for (const [i, name] of names.entries()) {
    // A capital letter marks a Java class, and a colon a script's function.
    const path = /^(?:[\w.~-]+\/)*[a-z][\w%-]*(?:\.v\d+)?(?=\.[^/]*$)/u.exec(name.slice(0, 600))?.[0];
    if (path === undefined || name.includes(":")) continue;
    const sums = packages.get(path) ?? packages.set(path, { path, older: 0, newer: 0, names: [] }).get(path)!;
    sums.older += older[i]!;
    sums.newer += newer[i]!;
    sums.names.push(name);
  }
  const newNames = new Map<string, string>();
  for (const versions of Map.groupBy(packages.values(), ({ path }) => withoutMajorVersions(path)).values()) {
    const current = largest(versions, (each) => each.newer)!;
    if (versions.length === 1 || current.newer === 0) continue;
    const known = new Set(current.names);
    // A package counts as replaced if the newer profile lacks it, or if `current` is new. The
    // second case covers a rollout, during which the newer profile still has some of the old
    // package.
    for (const old of versions.filter((each) => each !== current && (!each.newer || !current.older))) {
      for (const name of old.names) {
        const newName = current.path + name.slice(old.path.length);
        if (old.older > 0 && known.has(newName)) newNames.set(name, newName);
      }
    }
  }
  return newNames;
}
