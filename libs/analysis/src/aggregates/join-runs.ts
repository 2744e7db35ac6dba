import { PairInterner, PrefixTree } from "@hearth/symbols";

import { largest } from "../statistics.ts";
import type { Aggregate, AggregatedProfile, LineTree } from "./aggregated-profile.ts";

/** The samples of one run of a program, as a file has them. */
export interface Run {
  /** Function names are as the file has them, so the same name may occur with several files. */
  readonly tree: LineTree & { readonly self: ArrayLike<number> };
  /** The value of one sample, or 0 if it is unknown. */
  readonly sampleValue: number;
}

/** Merges the runs' trees. Run `i` becomes `aggregates[i]`, and counts as one instance. */
export function joinRuns(runs: readonly Run[]): AggregatedProfile {
  const indexes = new Map([["\0", 0]]);
  const [names, files] = [[""], [""]];
  const [frames, nodes] = [new PairInterner(), new PrefixTree()];
  frames.intern(0, 0);
  const aggregates = runs.map(({ tree, sampleValue }, instanceGroup): Aggregate => {
    const nameOf = tree.names.map((name, i) => {
      const key = `${name}\0${tree.files[i]}`;
      if (!indexes.has(key)) {
        indexes.set(key, names.push(name) - 1);
        files.push(tree.files[i]!);
      }
      return indexes.get(key)!;
    });
    const nodeOf = new Uint32Array(tree.parent.length);
    for (let node = 1; node < nodeOf.length; node++) {
      const frame = frames.intern(nameOf[tree.name[node]!]!, tree.line[node]!);
      nodeOf[node] = nodes.child(nodeOf[tree.parent[node]!]!, frame);
    }
    return {
      labels: {},
      instanceGroup,
      startMs: 0,
      profileCount: 1,
      nodes: nodeOf,
      values: tree.self,
      sampleValue,
    };
  });
  const frame = nodes.frame.subarray(0, nodes.count);
  const [name, line] = [frames.first, frames.second].map((column) => frame.map((each) => column[each]!));
  return {
    tree: { names, files, parent: nodes.parent.subarray(0, nodes.count), name: name!, line: line! },
    aggregates,
  };
}

/**
 * Gives the source files of `older` the paths that they have in `newer`. Two versions are often
 * checked out side by side, and functions of scripting languages only match if their paths do.
 * Among the files that only one side has, we pair those that share the most function names.
 */
export function withPathsOf(newer: readonly Run[], older: readonly Run[]): Run[] {
  const [before, after] = [namesByFile(older), namesByFile(newer)];
  const filesByName = Map.groupBy(
    [...after].flatMap(([file, names]) =>
      before.has(file) ? [] : Array.from(names, (name) => ({ name, file })),
    ),
    ({ name }) => name,
  );
  const moved = new Map<string, string>();
  for (const [file, names] of before) {
    if (after.has(file)) continue;
    const matches = [...names].flatMap((name) => filesByName.get(name) ?? []);
    const best = largest(
      Map.groupBy(matches, (match) => match.file),
      ([other, shared]) => (baseName(other) === baseName(file) ? 2 : 1) * shared.length,
    );
    // Many unrelated files share a name such as `(anonymous)`.
    const isSame = best && (baseName(best[0]) === baseName(file) || best[1].length > names.size / 2);
    if (isSame) moved.set(file, best[0]);
  }
  return older.map(({ tree, sampleValue }) => ({
    tree: { ...tree, files: tree.files.map((file) => moved.get(file) ?? file) },
    sampleValue,
  }));
}

/** Leaves out the runtime's own files, such as `node:fs`, which never move. */
function namesByFile(runs: readonly Run[]): Map<string, Set<string>> {
  const byFile = new Map<string, Set<string>>();
  for (const { tree } of runs) {
    for (const [i, file] of tree.files.entries())
      if (/\.\w+$/u.test(file)) byFile.set(file, (byFile.get(file) ?? new Set<string>()).add(tree.names[i]!));
  }
  return byFile;
}

function baseName(path: string): string {
  return path.slice(path.lastIndexOf("/") + 1);
}
