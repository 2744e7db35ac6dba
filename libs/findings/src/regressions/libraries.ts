import { nodeTotals, parseFunctionName } from "@hearth/analysis";
import { largest } from "@hearth/analysis/statistics";

import { mapSides } from "./row-table.ts";
import type { FindingCause } from "./finding.ts";
import type { Measurement } from "./measure.ts";

/** Longer paths are not searched for versions. */
const MAX_PATH_LENGTH = 600;

/** The folders in which package managers reveal a library's name and version. */
const VERSIONED_FOLDERS = [
  // A path within Go's module cache, or one that `-trimpath` has shortened.
  /^(?<name>[\w-]+\.[\w.!~/-]+)@v(?<version>[^/]+)\//u,
  /\/\.(?:pnpm|bun)\/(?<name>@?[^/@]+)@(?<version>[^/_+]+)/u,
  // The archives of Yarn's Plug'n'Play.
  /\/cache\/(?<name>[^/]{1,200})-npm-(?<version>\d+\.\d+\.\d+)-/u,
  /\/(?:gems|registry\/src\/[^/]+)\/(?<name>[A-Za-z][\w-]{0,100}?)-(?<version>\d+\.[\w.]+)\/(?!gems\/)/u,
];

/**
 * Finds the first of the functions that is in a library. Returns that library, with the version
 * that each side of the comparison has run most.
 *
 * @param names - indexes into the names of the function tree.
 */
export function findLibrary(
  { attribution, self }: Measurement,
  names: readonly number[],
): Pick<FindingCause, "library"> {
  const { lines, functions, index } = attribution;
  const found = names.find((name) => name > 0 && index.origins[name] === "library");
  if (found === undefined) return {};
  const { name } = libraryOf(functions.names[found]!, functions.files[found]!);
  if (name === "") return {};
  const versions = lines.names.map((text, i) => {
    const library = versionedLibraryOf(lines.files[i] || text);
    return library?.name === name ? library.version : "";
  });
  const { a, b } = mapSides(self, (values) => {
    const byVersion = new Map<string, number>();
    for (const [node, total] of nodeTotals(lines.parent, values).entries()) {
      const version = versions[lines.name[node]!];
      if (version && total > 0) byVersion.set(version, (byVersion.get(version) ?? 0) + total);
    }
    return largest(byVersion, ([, total]) => total)?.[0] ?? "";
  });
  return { library: { name, oldVersion: a, newVersion: b } };
}

function libraryOf(functionName: string, file: string): { name: string } {
  const { syntax, package: name } = parseFunctionName(functionName, file);
  // A Java package starts with its organization, and usually goes on with the library.
  return (
    versionedLibraryOf(file) ?? { name: syntax === "java" ? name.split(".").slice(0, 3).join(".") : name }
  );
}

function versionedLibraryOf(file: string): { name: string; version: string } | undefined {
  if (file.length > MAX_PATH_LENGTH) return undefined;
  const path = file.split("/pkg/mod/").at(-1)!;
  for (const pattern of VERSIONED_FOLDERS) {
    const { name, version } = pattern.exec(path)?.groups ?? {};
    if (name === undefined || version === undefined) continue;
    const plain = name
      .replace(/\/v\d+$/u, "")
      // pnpm writes `@scope+name`, and Go writes a capital letter as `!` and a small one.
      .replace("+", "/")
      .replaceAll(/!([a-z])/gu, (_, letter: string) => letter.toUpperCase());
    return { name: plain, version };
  }
  return undefined;
}
