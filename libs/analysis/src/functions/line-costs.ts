import { SOURCE_LABELS, VERSION_LABELS } from "@hearth/labels/identity";

import type { Aggregate, LineTree } from "../aggregates/aggregated-profile.ts";
import { compareText } from "../compare-text.ts";
import { isSkippedFrame } from "../names/skipped-frames.ts";
import { functionIdentity, sourceFileOf } from "../names/function-identity.ts";
import { sourceLineOf } from "../names/script-frame.ts";
import type { LabeledUsage } from "../usage/usage.ts";
import { childLinks, outermostCalls } from "../weighted-call-tree.ts";

/** The JSON form of `hearth.v1.GetLineCostsResponse`, which documents the fields. */
export interface LineCosts {
  readonly versionLabel: string;
  readonly versions: readonly VersionLines[];
  readonly versionCount: number;
}

export interface VersionLines extends Build, Omit<LineSums, "labels"> {}

interface Build {
  readonly version: string;
  readonly repository: string;
  readonly gitRef: string;
  readonly rootPath: string;
}

/** When the profiles with one combination of version labels began, and how often they come. */
export type VersionTimes = Pick<LabeledUsage, "labels" | "firstMs" | "intervalMs">;

const MAX_VERSIONS = 50;
const byNumbers = new Intl.Collator("en", { numeric: true });

/**
 * Reports the lines of a function for each version, the newest first.
 *
 * @param parts - sums that are grouped by `VERSION_LABELS` and `SOURCE_LABELS`.
 */
export function reportLineCosts(parts: readonly LineSums[], times: readonly VersionTimes[]): LineCosts {
  const versionLabel = versionLabelOf(parts);
  const arrivalMs = arrivals(times, versionLabel);
  const builds = [...Map.groupBy(parts, (part) => JSON.stringify(buildOf(part, versionLabel))).values()]
    .map(addLineSums)
    .filter(({ functionTotal }) => functionTotal > 0)
    .map(({ labels, ...sums }) => ({ ...buildOf({ labels }, versionLabel), ...sums }))
    .sort((a, b) => arrivalMs(b.version) - arrivalMs(a.version) || byNumbers.compare(b.version, a.version));
  return { versionLabel, versions: builds.slice(0, MAX_VERSIONS), versionCount: builds.length };
}

/**
 * Returns the name of the label that has the version, or "". It prefers a label whose value changes,
 * because some services never update their `version`.
 */
export function versionLabelOf(parts: readonly Pick<LineSums, "labels">[]): string {
  const counts = VERSION_LABELS.map(
    (name) => new Set(parts.flatMap(({ labels }) => labels[name] ?? [])).size,
  );
  return (
    VERSION_LABELS.find((_, i) => counts[i]! > 1) ?? VERSION_LABELS.find((_, i) => counts[i] === 1) ?? ""
  );
}

function buildOf({ labels }: Pick<LineSums, "labels">, versionLabel: string): Build {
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

/** Holds a function's costs in the profiles with some labels. `addLineSums` adds up several. */
export interface LineSums {
  readonly labels: Aggregate["labels"];
  readonly functionTotal: number;
  readonly profileTotal: number;
  readonly lines: readonly LineCost[];
}

export interface LineCost extends SourceLine {
  readonly self: number;
  readonly total: number;
  readonly callees: readonly { readonly name: string; readonly total: number }[];
}

interface SourceLine {
  readonly file: string;
  readonly line: number;
}

type Values = Pick<Aggregate, "labels" | "nodes" | "values">;

/**
 * Splits the cost of a function by line, separately for each aggregate.
 *
 * @param functionName - the function's normalized name (see `functionIdentity`), or its stored
 *   name.
 */
export function sumLines(tree: LineTree, aggregates: readonly Values[], functionName: string): LineSums[] {
  const index = indexLines(tree, functionName);
  return aggregates.map((aggregate) => sumAggregate(tree, index, aggregate));
}

/** Adds up at least one part. Lines are sorted by their place, and callees by their cost. */
export function addLineSums(parts: readonly LineSums[]): LineSums {
  const all = parts.flatMap(({ lines }) => lines);
  const lines = Array.from(Map.groupBy(all, ({ file, line }) => `${line} ${file}`).values(), (same) => {
    const calls = same.flatMap(({ callees }) => callees);
    const callees = Array.from(
      Map.groupBy(calls, ({ name }) => name),
      ([name, own]) => ({ name, total: sumOf(own, "total") }),
    ).sort((a, b) => b.total - a.total || compareText(a.name, b.name));
    return { ...same[0]!, self: sumOf(same, "self"), total: sumOf(same, "total"), callees };
  });
  return {
    labels: parts[0]!.labels,
    functionTotal: sumOf(parts, "functionTotal"),
    profileTotal: sumOf(parts, "profileTotal"),
    lines: lines.sort((a, b) => compareText(a.file, b.file) || a.line - b.line),
  };
}

/** The function's lines and the calls that they make. The columns have an entry for each node. */
interface LineIndex {
  readonly lines: readonly SourceLine[];
  readonly calls: readonly { readonly line: number; readonly name: string }[];
  /**
   * The line that gets a node's self value, and makes its calls. A generated frame that only passes
   * a call on has its caller's line. All columns count from 1, and 0 means none.
   */
  readonly selfLine: Uint32Array;
  /** A node's line, and the call that led to it. Each is 0 if it also occurs nearer the root. */
  readonly newLine: Uint32Array;
  readonly newCall: Uint32Array;
  /** The deepest node of a node's stack that has a new line or call, or 0. */
  readonly nearest: Uint32Array;
}

function indexLines(tree: LineTree, functionName: string): LineIndex {
  const { names, files, parent, name } = tree;
  const identities = names.map((text, i) => functionIdentity(text, files[i]!));
  const isSkipped = identities.map(isSkippedFrame);
  const sources = names.map((text, i) =>
    text === functionName || identities[i] === functionName ? sourceFileOf(text, files[i]!) : undefined,
  );
  // Folded stacks have their lines only in their names.
  const namedLines = names.map((text, i) => (sources[i] === undefined ? 0 : (sourceLineOf(text)?.line ?? 0)));
  const lines = new Numbering<SourceLine>();
  const calls = new Numbering<LineIndex["calls"][number]>();
  const [newLine, newCall] = [new Uint32Array(parent.length), new Uint32Array(parent.length)];
  const selfLine = new Uint32Array(parent.length);
  for (let node = 1; node < parent.length; node++) {
    const [file, caller] = [sources[name[node]!], selfLine[parent[node]!]!];
    const line = tree.line[node]! || namedLines[name[node]!]!;
    if (file !== undefined)
      selfLine[node] = newLine[node] = lines.numberOf(`${line} ${file}`, { file, line });
    if (file === undefined && isSkipped[name[node]!]) selfLine[node] = caller;
    else if (caller !== 0) {
      const callee = identities[name[node]!]!;
      newCall[node] = calls.numberOf(`${caller} ${callee}`, { line: caller, name: callee });
    }
  }
  // A recursive stack may pass a line or a call several times, but counts only once toward each.
  const links = childLinks(parent);
  const isFirstLine = outermostCalls({ names: lines.keys, parent, name: newLine }, links);
  const isFirstCall = outermostCalls({ names: calls.keys, parent, name: newCall }, links);
  const nearest = new Uint32Array(parent.length);
  for (let node = 1; node < parent.length; node++) {
    newLine[node]! *= isFirstLine[node]!;
    newCall[node]! *= isFirstCall[node]!;
    nearest[node] = newLine[node] || newCall[node] ? node : nearest[parent[node]!]!;
  }
  return { lines: lines.items, calls: calls.items, selfLine, newLine, newCall, nearest };
}

function sumAggregate({ parent }: LineTree, index: LineIndex, { labels, nodes, values }: Values): LineSums {
  const { selfLine, newLine, newCall, nearest } = index;
  const [self, total] = [new Float64Array(index.lines.length + 1), new Float64Array(index.lines.length + 1)];
  const called = new Float64Array(index.calls.length + 1);
  let [functionTotal, profileTotal] = [0, 0];
  for (let i = 0; i < nodes.length; i++) {
    const [node, value] = [nodes[i]!, values[i]!];
    // As in a flame graph, a sample without frames does not count.
    if (node !== 0) profileTotal += value;
    if (nearest[node] !== 0) functionTotal += value;
    self[selfLine[node]!]! += value;
    for (let at = nearest[node]!; at !== 0; at = nearest[parent[at]!]!) {
      total[newLine[at]!]! += value;
      called[newCall[at]!]! += value;
    }
  }
  const lines = index.lines.map((line, i) => ({
    ...line,
    self: self[i + 1]!,
    total: total[i + 1]!,
    callees: Array<LineCost["callees"][number]>(),
  }));
  for (const [i, { line, name }] of index.calls.entries())
    if (called[i + 1]! > 0) lines[line - 1]!.callees.push({ name, total: called[i + 1]! });
  return { labels, functionTotal, profileTotal, lines: lines.filter((line) => line.total > 0) };
}

function sumOf<Key extends string>(rows: readonly Record<Key, number>[], key: Key): number {
  return rows.reduce((sum, row) => sum + row[key], 0);
}

/** Numbers items by their key, starting at 1, so that 0 can stand for none. */
class Numbering<Item> {
  readonly items: Item[] = [];
  readonly keys = [""];
  readonly #numbers = new Map<string, number>();

  numberOf(key: string, item: Item): number {
    if (!this.#numbers.has(key)) {
      this.#numbers.set(key, this.items.push(item));
      this.keys.push(key);
    }
    return this.#numbers.get(key)!;
  }
}
