import { posix } from "node:path";

import type { Package, SourceFile } from "./workspace.ts";

/**
 * Maps each file or folder to the files or folders that it imports. Each edge also records one of
 * the imports behind it, which error messages show as an example.
 */
type ImportGraph = ReadonlyMap<string, ReadonlyMap<string, string>>;

const REMEDY =
  "move what both sides need into a file or folder that imports neither, or pass it in as an argument";

/**
 * Finds import cycles within each package. We forbid cycles because the files in a cycle cannot be
 * understood, tested or moved independently.
 */
export function fileCycles(packages: readonly Package[]): string[] {
  return packages.flatMap((pack) => cyclesOf(pack, (path) => path));
}

/**
 * Finds import cycles between the folders of each package. Folders can form a cycle even when no
 * individual files do. Each file directly under `src/` is treated as a folder of its own.
 */
export function folderCycles(packages: readonly Package[]): string[] {
  return packages.flatMap((pack) =>
    cyclesOf(pack, (path) => {
      const folder = posix.dirname(path);
      return folder === `${pack.folder}/src` ? path : folder;
    }),
  );
}

/**
 * Returns an error message for each import cycle in a package, ignoring test files.
 *
 * @param unitOf - maps a file to its node in the import graph, which is either the file itself or
 *   its folder.
 */
function cyclesOf(pack: Package, unitOf: (path: string) => string): string[] {
  const graph = importGraph(
    pack.files.filter(({ isTest }) => !isTest),
    unitOf,
  );
  const reported = new Set<string>();
  return [...graph.keys()].flatMap((start) => {
    const cycle = reported.has(start) ? undefined : shortestCycle(graph, start);
    if (!cycle) return [];
    for (const unit of cycle) reported.add(unit);
    const imports = cycle.slice(1).map((unit, at) => graph.get(cycle[at]!)!.get(unit));
    return [`import cycle: ${cycle.join(" → ")} (${imports.join("; ")}); ${REMEDY}`];
  });
}

function importGraph(files: readonly SourceFile[], unitOf: (path: string) => string): ImportGraph {
  const graph = new Map<string, Map<string, string>>();
  for (const { path, imports } of files) {
    const from = unitOf(path);
    const importedUnits = graph.get(from) ?? new Map<string, string>();
    graph.set(from, importedUnits);
    for (const imported of imports.filter((name) => name.startsWith("."))) {
      const target = posix.join(posix.dirname(path), imported);
      const to = unitOf(target);
      if (to !== from || target === path) importedUnits.set(to, `${path} imports ${target}`);
    }
  }
  return graph;
}

/**
 * Returns the shortest chain of imports that leads from `start` back to itself, or undefined if
 * `start` is not part of a cycle.
 */
function shortestCycle(graph: ImportGraph, start: string): readonly string[] | undefined {
  const seen = new Set<string>();
  let paths: readonly (readonly string[])[] = [[start]];
  while (paths.length > 0) {
    const longer: (readonly string[])[] = [];
    for (const path of paths) {
      for (const next of graph.get(path.at(-1)!)?.keys() ?? []) {
        if (next === start) return [...path, next];
        if (seen.has(next)) continue;
        seen.add(next);
        longer.push([...path, next]);
      }
    }
    paths = longer;
  }
  return undefined;
}
