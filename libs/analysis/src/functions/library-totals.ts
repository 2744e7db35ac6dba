/*
 * Self values would give most of a library's cost to the runtime and the standard library, and
 * totals would give everything to the web framework. So a stack counts toward its deepest frame
 * that is own code or in a library. A standard package counts where no library has called it.
 */
import type { FunctionName } from "../names/function-name.ts";
import type { Origin } from "../names/known-code.ts";
import type { NodeIndex } from "./function-index.ts";

/** The JSON form of `hearth.v1.LibraryTotal`, which documents the fields. */
export interface LibraryTotal {
  readonly name: string;
  readonly owner: Origin;
  readonly value: number;
}

/** These rows hold the code that is in no named library. */
const UNNAMED: Readonly<Record<Origin, string>> = {
  own: "(your code)",
  library: "(other libraries)",
  standard: "(standard library)",
  runtime: "(runtime)",
};

const GO_MODULE =
  /^(?:(?:github\.com|gitlab\.com|bitbucket\.org|codeberg\.org|golang\.org)\/)?[^/]+(?:\/[^/]+)?/u;

/** Sums a profile by library. The rows add up to its total. Idle frames have rows of their own. */
export function sumLibraries(index: NodeIndex, selfByNode: ArrayLike<number>): LibraryTotal[] {
  const { origins, parsedNames, idleFrameOf } = index;
  const { names, parent, name } = index.tree;
  // For each node, this holds the function whose library gets the node's value.
  const charged = new Uint32Array(parent.length);
  const [busy, idle] = [new Float64Array(names.length), new Float64Array(names.length)];
  for (let node = 1; node < parent.length; node++) {
    const [current, above] = [name[node]!, charged[parent[node]!]!];
    charged[node] = parent[node] === 0 || takesOver(origins[current]!, origins[above]!) ? current : above;
    if (idleFrameOf[node] === 0) busy[charged[node]!]! += selfByNode[node]!;
    else idle[name[idleFrameOf[node]!]!]! += selfByNode[node]!;
  }
  const rows = new Map<string, LibraryTotal>();
  for (const [i, owner] of origins.entries()) {
    if (busy[i]! > 0)
      addLibrary(rows, { name: libraryOf(parsedNames[i]!, owner) || UNNAMED[owner], owner, value: busy[i]! });
    if (idle[i]! > 0) addLibrary(rows, { name: names[i]!, owner: "runtime", value: idle[i]! });
  }
  return [...rows.values()];
}

/** Adds a row to the one with the same name. */
export function addLibrary(rows: Map<string, LibraryTotal>, row: LibraryTotal): void {
  rows.set(row.name, { ...row, value: row.value + (rows.get(row.name)?.value ?? 0) });
}

function takesOver(callee: Origin, caller: Origin): boolean {
  return callee === "standard" ? caller === "own" || caller === "runtime" : callee !== "runtime";
}

function libraryOf({ syntax, package: name, file }: FunctionName, origin: Origin): string {
  if (origin === "own" || origin === "runtime") return "";
  // A Java package starts with its organization, and usually goes on with the library.
  if (syntax === "java") return name.split(".", 3).join(".");
  if (syntax === "dotnet") return name.split(".", 2).join(".");
  if (syntax === "go") return GO_MODULE.exec(name)?.[0] ?? name;
  if (syntax !== "script") return file || name;
  const standardModule = /^lib\/(?:python3|ruby)\/([^/.]+)/u.exec(file)?.[1];
  return standardModule ?? /^(?:@[^/]+\/|node:internal\/)?[^/]*/u.exec(name)![0];
}
