import { type Cell, type CellProfile, type LineTree, sumCells } from "../cells/cell-profile.ts";
import { compareText } from "../compare-text.ts";
import { functionIdentity, isTrampoline, sourceFileOf } from "../names/function-identity.ts";
import type { LabeledUsage } from "../usage/usage.ts";
import { SOURCE_LABELS, VERSION_LABELS } from "../usage/version-labels.ts";
import { childLinks, nodeTotals, outermostCalls } from "../weighted-call-tree.ts";

/** The JSON form of `hearth.v1.GetLineCostsResponse`, which documents the fields. */
export interface LineCosts {
  readonly versionLabel: string;
  readonly versions: readonly VersionLines[];
  readonly versionCount: number;
}

export interface VersionLines extends Build {
  readonly functionTotal: number;
  readonly profileTotal: number;
  readonly lines: readonly LineCost[];
}

interface Build {
  readonly version: string;
  readonly repository: string;
  readonly gitRef: string;
  readonly rootPath: string;
}

export interface LineCost {
  readonly file: string;
  readonly line: number;
  readonly self: number;
  readonly total: number;
  readonly callees: readonly { readonly name: string; readonly total: number }[];
}

/** When the profiles with some version labels were recorded. */
export type VersionTimes = Pick<LabeledUsage, "labels" | "firstMs" | "intervalMs">;

/** The nodes whose values count toward one line of the function. */
interface LineNodes {
  readonly file: string;
  readonly line: number;
  readonly self: number[];
  readonly total: number[];
  readonly callees: Map<string, number[]>;
}

/** Each version takes a pass over the whole tree. */
const MAX_VERSIONS = 50;
const byNumbers = new Intl.Collator("en", { numeric: true });

/**
 * Splits the cost of a function by line, separately for each version.
 *
 * @param profile - cells that are grouped by `VERSION_LABELS` and `SOURCE_LABELS`.
 * @param functionName - the function's identity, or its stored name.
 */
export function reportLineCosts(
  { tree, cells }: CellProfile,
  functionName: string,
  times: readonly VersionTimes[],
): LineCosts {
  const versionLabel = versionLabelOf(cells);
  const { lines, isWithin } = indexLines(tree, functionName);
  const arrivalMs = arrivals(times, versionLabel);
  const builds = [...Map.groupBy(cells, (cell) => JSON.stringify(buildOf(cell, versionLabel))).values()]
    .map((own) => ({ ...buildOf(own[0]!, versionLabel), own, functionTotal: sumWithin(own, isWithin) }))
    .filter(({ functionTotal }) => functionTotal > 0)
    .sort((a, b) => arrivalMs(b.version) - arrivalMs(a.version) || byNumbers.compare(b.version, a.version));
  const versions = builds.slice(0, MAX_VERSIONS).map(({ own, ...build }) => {
    const self = sumCells(tree, own);
    const totals = nodeTotals(tree.parent, self);
    const costs = lines.map((line) => costOf(line, self, totals)).filter(({ total }) => total > 0);
    return { ...build, profileTotal: totals[0]!, lines: costs };
  });
  return { versionLabel, versions, versionCount: builds.length };
}

/** Prefers a label whose value changes, because some services never update their `version`. */
function versionLabelOf(cells: readonly Cell[]): string {
  const counts = VERSION_LABELS.map(
    (name) => new Set(cells.flatMap(({ labels }) => labels[name] ?? [])).size,
  );
  return (
    VERSION_LABELS.find((_, i) => counts[i]! > 1) ?? VERSION_LABELS.find((_, i) => counts[i] === 1) ?? ""
  );
}

function buildOf({ labels }: Cell, versionLabel: string): Build {
  return {
    version: labels[versionLabel] ?? "",
    repository: labels[SOURCE_LABELS.repository] ?? "",
    gitRef: labels[SOURCE_LABELS.gitRef] ?? "",
    rootPath: labels[SOURCE_LABELS.rootPath] ?? "",
  };
}

/**
 * Returns when each version appeared. Versions that were running from the start get the same time,
 * since it is chance which of them sent its profile first.
 */
function arrivals(times: readonly VersionTimes[], versionLabel: string): (version: string) => number {
  const startMs = times.reduce(
    (min, { firstMs, intervalMs }) => Math.min(min, firstMs + intervalMs),
    Infinity,
  );
  const firstMs = new Map<string, number>();
  for (const part of times) {
    const version = part.labels[versionLabel] ?? "";
    firstMs.set(version, Math.min(firstMs.get(version) ?? Infinity, part.firstMs));
  }
  return (version) => Math.max(0, (firstMs.get(version) ?? 0) - startMs);
}

/** Finds the function's lines, sorted, and flags the nodes whose stack contains the function. */
function indexLines(tree: LineTree, functionName: string): { lines: LineNodes[]; isWithin: Uint8Array } {
  const { names, files, parent, name } = tree;
  const identities = names.map((text, i) => functionIdentity(text, files[i]!));
  const isSkipped = identities.map(isTrampoline);
  const sources = names.map((text, i) =>
    text === functionName || identities[i] === functionName ? sourceFileOf(text, files[i]!) : undefined,
  );
  const lines = new Numbering<LineNodes>();
  const calls = new Numbering<number[]>();
  // For each node, the number of its line, and that of the call from a line that led to it.
  const [lineOf, callOf] = [new Uint32Array(parent.length), new Uint32Array(parent.length)];
  // The line that makes the calls below a node. Generated frames pass it on.
  const callingLine = new Uint32Array(parent.length);
  const isWithin = new Uint8Array(parent.length);
  for (let node = 1; node < parent.length; node++) {
    const [above, file, line] = [parent[node]!, sources[name[node]!], tree.line[node]!];
    const caller = callingLine[above]!;
    isWithin[node] = file === undefined ? isWithin[above]! : 1;
    if (file !== undefined) {
      const add = (): LineNodes => ({ file, line, self: [], total: [], callees: new Map() });
      callingLine[node] = lineOf[node] = lines.numberOf(`${line} ${file}`, add);
    }
    if (file === undefined && isSkipped[name[node]!]) callingLine[node] = caller;
    else if (caller !== 0) {
      const callee = identities[name[node]!]!;
      const add = (): number[] => lines.at(caller).callees.set(callee, []).get(callee)!;
      callOf[node] = calls.numberOf(`${caller} ${callee}`, add);
    }
    if (callingLine[node] !== 0) lines.at(callingLine[node]!).self.push(node);
  }
  // A recursive stack may pass a line or a call several times, but counts only once toward each.
  const links = childLinks(parent);
  const isFirstLine = outermostCalls({ names: lines.keys, parent, name: lineOf }, links);
  const isFirstCall = outermostCalls({ names: calls.keys, parent, name: callOf }, links);
  for (let node = 1; node < parent.length; node++) {
    if (lineOf[node] !== 0 && isFirstLine[node] === 1) lines.at(lineOf[node]!).total.push(node);
    if (callOf[node] !== 0 && isFirstCall[node] === 1) calls.at(callOf[node]!).push(node);
  }
  return { lines: lines.items.toSorted((a, b) => compareText(a.file, b.file) || a.line - b.line), isWithin };
}

function costOf(nodes: LineNodes, self: Float64Array, totals: Float64Array): LineCost {
  const callees = Array.from(nodes.callees, ([name, calls]) => ({ name, total: sumAt(totals, calls) }))
    .filter(({ total }) => total > 0)
    .sort((a, b) => b.total - a.total || compareText(a.name, b.name));
  const { file, line } = nodes;
  return { file, line, self: sumAt(self, nodes.self), total: sumAt(totals, nodes.total), callees };
}

function sumAt(values: Float64Array, nodes: readonly number[]): number {
  return nodes.reduce((sum, node) => sum + values[node]!, 0);
}

function sumWithin(cells: readonly Cell[], isWithin: Uint8Array): number {
  let sum = 0;
  for (const { nodes, values } of cells)
    for (let i = 0; i < nodes.length; i++) if (isWithin[nodes[i]!] === 1) sum += values[i]!;
  return sum;
}

/** Numbers items by their key, starting at 1, so that 0 can stand for none. */
class Numbering<Item> {
  readonly items: Item[] = [];
  readonly keys = [""];
  readonly #numbers = new Map<string, number>();

  numberOf(key: string, create: () => Item): number {
    if (!this.#numbers.has(key)) {
      this.#numbers.set(key, this.items.push(create()));
      this.keys.push(key);
    }
    return this.#numbers.get(key)!;
  }

  at(number: number): Item {
    return this.items[number - 1]!;
  }
}
