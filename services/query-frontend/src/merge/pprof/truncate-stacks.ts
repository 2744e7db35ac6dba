import { type ExactColumn, ExactSums } from "@hearth/columns";
import { PairInterner, type StringColumn, type Symbols } from "@hearth/symbols";
import { FOLDED_TEXT, isAtLeast, kthLargest, treeTotals } from "@hearth/tree";

import { extended, type ProfileSum, valuedStacktraces } from "./profile-sum.ts";

// How many frames of a stack trace the call tree keeps: none, only the first ones, or all.
const KEPT_NOTHING = 0;
const KEPT_START = 1;
const KEPT_ALL = 2;

/** The samples of the merged profile, together with their symbols. */
export interface ProfileSamples {
  readonly symbols: Symbols;
  /** The stack trace of each sample. No two samples have the same stack trace. */
  readonly stacktraces: Uint32Array;
  readonly values: ExactColumn;
}

/**
 * Truncates a profile's stack traces to match a call tree that is limited to `maxNodes` nodes. The
 * frames removed from a stack are replaced by a single location named `other`, and samples whose
 * stacks become identical are summed. A location with inlined calls counts as kept only if the tree
 * keeps all of those calls.
 *
 * @param maxNodes - the node limit, or 0 to disable truncation.
 */
export function truncateStacks(sum: ProfileSum, maxNodes: number): ProfileSamples {
  const valued = valuedStacktraces(sum);
  if (maxNodes === 0) return { symbols: sum.symbols, stacktraces: valued, values: valuesAt(sum, valued) };
  const kept = keptStacktraces(sum, maxNodes);
  const pairs = new PairInterner();
  const sampleOf = valued.map((stack) => {
    const target = truncationPoint(sum.symbols, kept, stack);
    return pairs.intern(target, target === stack ? 0 : 1);
  });
  const values = new ExactSums(pairs.count);
  for (const [index, stack] of valued.entries()) {
    values.add(sampleOf[index]!, sum.values.low[stack]!, sum.values.high?.[stack]);
  }
  return { ...foldedStacks(sum.symbols, pairs), values };
}

/**
 * Appends an `other` frame to every stack trace that was truncated.
 *
 * @param pairs - (stack trace, flag) pairs, where the flag is 1 if the stack trace was truncated
 *   and 0 otherwise.
 */
function foldedStacks(symbols: Symbols, pairs: PairInterner): Omit<ProfileSamples, "values"> {
  const cut: number[] = [];
  const stacktraces = pairs.first.slice(0, pairs.count);
  for (let i = 0; i < pairs.count; i++) {
    if (pairs.second[i] === 0) continue;
    stacktraces[i] = symbols.stacktraces.parent.length + cut.length;
    cut.push(pairs.first[i]!);
  }
  return { symbols: cut.length === 0 ? symbols : withOtherFrames(symbols, cut), stacktraces };
}

function valuesAt({ values }: ProfileSum, stacktraces: Uint32Array): ExactColumn {
  const sums = new ExactSums(stacktraces.length);
  for (let i = 0; i < stacktraces.length; i++) {
    sums.add(i, values.low[stacktraces[i]!]!, values.high?.[stacktraces[i]!]);
  }
  return sums;
}

/**
 * Returns the prefix of `stack` that survives truncation. Like Pyroscope, we extend the prefix by
 * one location past the cutoff, so that the user can still see which function was called next. If
 * not even the stack's first function is kept, the result is the empty stack.
 */
function truncationPoint({ stacktraces }: Symbols, kept: Uint8Array, stack: number): number {
  if (kept[stack] === KEPT_NOTHING) return 0;
  let nearest = stack;
  let below = stack;
  while (kept[nearest] !== KEPT_ALL) {
    below = nearest;
    nearest = stacktraces.parent[nearest]!;
  }
  return below;
}

/**
 * Tells for each stack trace how much of it lies within the `maxNodes` largest nodes of the call
 * tree. The root is always kept.
 */
function keptStacktraces(sum: ProfileSum, maxNodes: number): Uint8Array {
  const { nodes, nodeOf } = functionTree(sum.symbols);
  const self = new ExactSums(nodes.count);
  for (const [stack, node] of nodeOf.entries())
    self.add(node, sum.values.low[stack]!, sum.values.high?.[stack]);
  const totals = treeTotals(nodes.first.slice(0, nodes.count), self);
  const kept = new Uint8Array(nodeOf.length).fill(KEPT_ALL);
  const ranked = Uint32Array.from({ length: nodes.count - 1 }, (_, index) => index + 1).filter(
    (node) => totals.low[node] !== 0 || (totals.high?.[node] ?? 0) !== 0,
  );
  if (ranked.length <= maxNodes) return kept;
  const threshold = kthLargest(totals, ranked, maxNodes);
  const keptOfNode = new Uint8Array(nodes.count).fill(KEPT_ALL);
  for (let node = 1; node < nodes.count; node++) {
    if (isAtLeast(totals, node, threshold)) continue;
    const parent = nodes.first[node]!;
    keptOfNode[node] = parent === 0 || keptOfNode[parent] === KEPT_NOTHING ? KEPT_NOTHING : KEPT_START;
  }
  for (let stack = 1; stack < kept.length; stack++) kept[stack] = keptOfNode[nodeOf[stack]!]!;
  return kept;
}

/**
 * Builds a call tree from the function names in the stack traces. `nodes` holds the tree as
 * (parent, name) pairs, and `nodeOf` maps each stack trace to its node.
 */
function functionTree({ stacktraces, locations, lines, functions }: Symbols): {
  nodes: PairInterner;
  nodeOf: Uint32Array;
} {
  const nodes = new PairInterner(stacktraces.parent.length);
  nodes.intern(0, 0xffff_ffff);
  const nodeOf = new Uint32Array(stacktraces.parent.length);
  for (let stack = 1; stack < nodeOf.length; stack++) {
    const location = stacktraces.location[stack]!;
    let node = nodeOf[stacktraces.parent[stack]!]!;
    // A location lists its inlined calls from innermost to outermost, so we iterate over them in
    // reverse.
    for (let line = locations.firstLine[location + 1]! - 1; line >= locations.firstLine[location]!; line--) {
      node = nodes.intern(node, functions.name[lines.functionIndex[line]!]!);
    }
    nodeOf[stack] = node;
  }
  return { nodes, nodeOf };
}

/**
 * Returns a copy of `symbols` with one new stack trace for each entry in `cut`. Each new stack
 * trace extends the original with a placeholder frame named `other`, which represents the frames
 * removed by truncation.
 *
 * @param cut - the stack traces to extend. The stack trace created from `cut[i]` gets the index
 *   `symbols.stacktraces.parent.length + i`.
 */
function withOtherFrames(symbols: Symbols, cut: readonly number[]): Symbols {
  const { strings, mappings, functions, locations, lines, stacktraces } = symbols;
  const text = strings.offsets.length - 1;
  // Every location needs a mapping, and any mapping will do for the placeholder location.
  const mapping = Math.min(1, mappings.flags.length - 1);
  return {
    mappings,
    strings: withString(strings, FOLDED_TEXT),
    functions: {
      name: extended(functions.name, [text]),
      systemName: extended(functions.systemName, [text]),
      filename: extended(functions.filename, [0]),
      startLine: extended(functions.startLine, [0]),
    },
    locations: {
      mapping: extended(locations.mapping, [mapping]),
      addressLow: extended(locations.addressLow, [0]),
      addressHigh: extended(locations.addressHigh, [0]),
      firstLine: extended(locations.firstLine, [lines.line.length + 1]),
      isFolded: extended(locations.isFolded, [0]),
    },
    lines: {
      functionIndex: extended(lines.functionIndex, [functions.name.length]),
      line: extended(lines.line, [0]),
    },
    stacktraces: {
      parent: extended(stacktraces.parent, cut),
      location: extended(
        stacktraces.location,
        cut.map(() => locations.mapping.length),
      ),
    },
  };
}

function withString({ bytes, offsets }: StringColumn, text: string): StringColumn {
  const added = new TextEncoder().encode(text);
  return { bytes: extended(bytes, added), offsets: extended(offsets, [bytes.length + added.length]) };
}
