import type { Aggregate, AggregatedProfile, LineTree } from "../aggregates/aggregated-profile.ts";
import type { Applications } from "../names/application.ts";
import { type FunctionName, parseFunctionName } from "../names/function-name.ts";
import { type FunctionTree, identifyFunctions } from "../names/identify-functions.ts";
import { likelierFile } from "../names/source-path.ts";
import type { WeightedCallTree } from "../weighted-call-tree.ts";
import { type FunctionIndex, indexFunctions } from "./function-index.ts";

const MAX_REMEMBERED_NAMES = 100_000;

/**
 * Yields a function index for each `service_name` in the aggregates. Which functions count as the
 * user's own code is decided per service, with the help of the tenant's `prefixes` and the
 * known `applications`.
 */
export function* indexServices(
  { tree, aggregates }: AggregatedProfile,
  prefixes: readonly string[],
  applications: Applications = {},
): Generator<[service: string, index: FunctionIndex]> {
  const treeOf = treeSplitter(tree, identifyFunctions(tree));
  const parse = rememberingParser();
  const known = new Map(Object.entries(applications));
  for (const [service, own] of Map.groupBy(aggregates, ({ labels }) => labels["service_name"] ?? ""))
    yield [service, indexFunctions(treeOf(own), { prefixes, application: known.get(service) }, parse)];
}

/**
 * Returns `parseFunctionName` with a cache. Parsing names is the largest cost of indexing, and
 * services that use the same libraries have many names in common.
 */
export function rememberingParser(): typeof parseFunctionName {
  const known = new Map<string, { file: string; parsed: FunctionName }>();
  return (name, givenFile) => {
    const file = givenFile ?? "";
    const entry = known.get(name);
    if (entry?.file === file) return entry.parsed;
    const parsed = parseFunctionName(name, file);
    if (known.size === MAX_REMEMBERED_NAMES) known.clear();
    known.set(name, { file, parsed });
    return parsed;
  };
}

/**
 * Returns a function that extracts the call tree of some aggregates from the tree that they share
 * with many other aggregates. Its work depends only on the size of the extracted tree. A function
 * gets the file that it has in these aggregates, because one service's own code may be another
 * one's dependency.
 *
 * @param functions - the result of `identifyFunctions` for `lines`.
 */
function treeSplitter(
  lines: LineTree,
  functions: FunctionTree,
): (aggregates: readonly Aggregate[]) => WeightedCallTree {
  // These map to the extracted tree. They are all zeros between calls.
  const newNode = new Uint32Array(functions.parent.length);
  const newName = new Uint32Array(functions.names.length);
  const isUsed = new Uint8Array(lines.parent.length);
  return (aggregates) => {
    const used = withAncestors(lines.parent, aggregates, isUsed);
    const tree = { names: [""], files: [""], parent: [0], name: [0] };
    for (const lineNode of used) {
      const node = functions.nodeOf[lineNode]!;
      if (newNode[node] !== 0) continue;
      const name = functions.name[node]!;
      const file = lines.files[lines.name[lineNode]!]!;
      const own = (newName[name] ||= tree.names.push(functions.names[name]!) - 1);
      tree.files[own] = likelierFile(tree.names[own]!, tree.files[own], file);
      newNode[node] = tree.name.push(own) - 1;
      tree.parent.push(newNode[functions.parent[node]!]!);
    }
    const self = new Float64Array(tree.parent.length);
    for (const { nodes, values } of aggregates)
      for (let i = 0; i < nodes.length; i++) self[newNode[functions.nodeOf[nodes[i]!]!]!]! += values[i]!;
    for (const lineNode of used) {
      const node = functions.nodeOf[lineNode]!;
      isUsed[lineNode] = newNode[node] = newName[functions.name[node]!] = 0;
    }
    return { ...tree, self };
  };
}

/** Lists the aggregates' nodes and their ancestors, parents first, and flags them in `isUsed`. */
function withAncestors(
  parent: ArrayLike<number>,
  aggregates: readonly Aggregate[],
  isUsed: Uint8Array,
): Uint32Array {
  const used: number[] = [];
  for (const { nodes } of aggregates) {
    for (let i = 0; i < nodes.length; i++) {
      for (let node = nodes[i]!; node !== 0 && isUsed[node] === 0; node = parent[node]!) {
        isUsed[node] = 1;
        used.push(node);
      }
    }
  }
  return Uint32Array.from(used).sort();
}
