import { heap, type Memory } from "@hearth/columns";
import {
  binaryName,
  frameName,
  PrefixTree,
  type StringColumn,
  StringInterner,
  type Symbols,
} from "@hearth/symbols";

/**
 * A tree of function names, as shown in a flame graph, built by merging a dataset's stack traces.
 * Each inlined call is a separate frame. Stack traces that differ only in line numbers or addresses
 * share a node.
 */
export interface DatasetCallTree {
  /** The string table for the node names. Entry 0 is the empty string. */
  readonly names: StringColumn;
  /**
   * The parent of each node. Node 0 is the root and does not represent a frame. Parents always
   * precede their children (`parent[i] < i`), and no two siblings have the same name.
   */
  readonly parent: Uint32Array;
  /** Maps each node to the index of its name in `names`. */
  readonly name: Uint32Array;
  /** Maps each stack trace to the node that represents its leaf frame. */
  readonly nodeOf: Uint32Array;
}

/**
 * Builds the call tree of all stack traces.
 *
 * @param names - the function names in `symbols`. Names generated for unsymbolized frames are added
 *   to this table.
 * @returns the tree. It shares memory with `names`, so it is only valid until another name is
 *   added.
 */
export function buildCallTree(symbols: Symbols, names: FunctionNames, memory: Memory): DatasetCallTree {
  const framesOf = new FrameNames(symbols, names, memory);
  const nodes = new PrefixTree(symbols.stacktraces.parent.length, memory);
  const { parent, location } = symbols.stacktraces;
  const nodeOf = memory.uint32(parent.length);
  for (let i = 1; i < parent.length; i++)
    nodeOf[i] = framesOf.descend(nodes, nodeOf[parent[i]!]!, location[i]!);
  return {
    names: names.interner.view(),
    parent: nodes.parent.subarray(0, nodes.count),
    name: nodes.frame.subarray(0, nodes.count),
    nodeOf,
  };
}

/** Builds the call tree of a dataset that does not store one. It is allocated from `memory`. */
export function callTreeOf(symbols: Symbols, memory: Memory = heap): DatasetCallTree {
  return buildCallTree(symbols, functionNames(symbols, memory), memory);
}

/** Returns whether any frame has only an address, and no function. */
export function hasUnnamedFrames({ locations: { firstLine } }: Symbols): boolean {
  for (let location = 1; location + 1 < firstLine.length; location++) {
    if (firstLine[location] === firstLine[location + 1]) return true;
  }
  return false;
}

/** A deduplicated table of function names. */
export interface FunctionNames {
  readonly interner: StringInterner;
  /** Maps each function to the index of its name in `interner`. */
  readonly nameOf: Uint32Array;
}

/** Assigns a number to each distinct function name. */
export function functionNames(
  { functions, strings }: Symbols,
  memory: Memory,
  interner = new StringInterner(memory, functions.name.length),
): FunctionNames {
  const nameOf = memory.uint32(functions.name.length);
  for (let i = 0; i < nameOf.length; i++) {
    const name = functions.name[i]!;
    nameOf[i] = interner.intern(strings.bytes, strings.offsets[name]!, strings.offsets[name + 1]!);
  }
  return { interner, nameOf };
}

/** Resolves locations to named frames and adds those frames to the call tree. */
class FrameNames {
  readonly #symbols: Symbols;
  readonly #names: StringInterner;
  readonly #nameOf: Uint32Array;
  /** The generated name of each location, or 0 if it has not been needed yet. */
  readonly #addressNames: Uint32Array;
  /** The name of each mapping's binary. */
  readonly #binaries: string[] = [];

  constructor(symbols: Symbols, { interner, nameOf }: FunctionNames, memory: Memory) {
    this.#symbols = symbols;
    this.#names = interner;
    this.#nameOf = nameOf;
    this.#addressNames = memory.uint32(symbols.locations.mapping.length);
  }

  /**
   * Adds the frames of `location` below the node `from`, outermost frame first, and returns the
   * node of the innermost frame.
   */
  descend(nodes: PrefixTree, from: number, location: number): number {
    const { locations, lines } = this.#symbols;
    const first = locations.firstLine[location]!;
    const end = locations.firstLine[location + 1]!;
    if (first === end) {
      if (location === 0) return from;
      return nodes.child(from, (this.#addressNames[location] ||= this.#addressName(location)));
    }
    let node = from;
    for (let i = end - 1; i >= first; i--) node = nodes.child(node, this.#nameOf[lines.functionIndex[i]!]!);
    return node;
  }

  /** Generates a name for an unsymbolized frame and returns the name's index. */
  #addressName(location: number): number {
    const { locations, mappings, strings } = this.#symbols;
    const mapping = locations.mapping[location]!;
    const path = mappings.filename[mapping]!;
    const binary = (this.#binaries[mapping] ??= binaryName(
      strings.bytes.subarray(strings.offsets[path], strings.offsets[path + 1]),
    ));
    const address = { low: locations.addressLow[location]!, high: locations.addressHigh[location]! };
    return this.#names.internString(frameName(binary, address));
  }
}
