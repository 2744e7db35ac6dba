/* Each function here implements one `shortening` of `PprofQuery` in `query.proto`. */
import { PrefixTree, StringInterner, type Symbols, withAncestors } from "@hearth/symbols";
import { decodeTree, FOLDED } from "@hearth/tree";

/** Adds a shorter form of each of the `stacks` to `short`, and returns the nodes of these. */
export type Shorten = (symbols: Symbols, stacks: Uint32Array, short: PrefixTree) => Uint32Array;

/**
 * Sentinel nodes for the first location of a stack that is outside the tree, and for later ones.
 */
const [LEAVING, OUTSIDE] = [-1, -2];

export function withinTree(encoded: Uint8Array): Shorten {
  const kept = new NameTree(encoded);
  return (symbols, stacks, short) => {
    const { parent, location } = symbols.stacktraces;
    const descend = kept.descender(symbols);
    const isWanted = withAncestors(parent, stacks);
    const [keptNode, shortNode] = [new Int32Array(parent.length), new Uint32Array(parent.length)];
    for (let stack = 1; stack < parent.length; stack++) {
      if (isWanted[stack] === 0) continue;
      const above = keptNode[parent[stack]!]!;
      const shortAbove = shortNode[parent[stack]!]!;
      keptNode[stack] = above < 0 ? OUTSIDE : descend(above, location[stack]!);
      shortNode[stack] =
        above === OUTSIDE ? shortAbove : short.child(shortAbove, above === LEAVING ? 0 : location[stack]!);
    }
    return stacks.map((stack) => shortNode[stack]!);
  };
}

export function lastLocations(count: number): Shorten {
  return ({ stacktraces: { parent, location } }, stacks, short) => {
    const leafFirst = new Uint32Array(Math.min(count, parent.length));
    return stacks.map((leaf) => {
      let depth = 0;
      for (let stack = leaf; stack !== 0 && depth < count; stack = parent[stack]!)
        leafFirst[depth++] = location[stack]!;
      let node = 0;
      while (depth > 0) node = short.child(node, leafFirst[--depth]!);
      return node;
    });
  };
}

/** Reduces stacks to their binaries, with one location each for named and for unnamed frames. */
export const binariesOnly: Shorten = ({ stacktraces, locations, mappings }, stacks, short) => {
  const { parent, location } = stacktraces;
  const { mapping, firstLine } = locations;
  const isWanted = withAncestors(parent, stacks);
  const standIns = new Uint32Array(2 * mappings.flags.length);
  const shortNode = new Uint32Array(parent.length);
  for (let stack = 1; stack < parent.length; stack++) {
    if (isWanted[stack] === 0) continue;
    const [at, above] = [location[stack]!, shortNode[parent[stack]!]!];
    const standIn = at && (standIns[2 * mapping[at]! + Number(firstLine[at] === firstLine[at + 1])] ||= at);
    shortNode[stack] = short.frame[above] === standIn ? above : short.child(above, standIn);
  }
  return stacks.map((stack) => shortNode[stack]!);
};

/** A tree in which stack traces are looked up by the names of their functions. */
class NameTree {
  readonly #names = new StringInterner();
  readonly #nodes = new PrefixTree();

  constructor(encoded: Uint8Array) {
    const { names, parent, name } = decodeTree(encoded);
    const own = new Uint32Array(parent.length);
    for (let node = 1; node < parent.length; node++) {
      if (name[node] !== FOLDED)
        own[node] = this.#nodes.child(own[parent[node]!]!, this.#intern(names, name[node]!));
    }
  }

  /** Returns a function that follows the calls of a location, or returns {@link LEAVING}. */
  descender({ strings, functions, locations, lines }: Symbols): (node: number, location: number) => number {
    const nameOf = new Uint32Array(functions.name.length);
    return (from, location) => {
      let node = from;
      for (
        let line = locations.firstLine[location + 1]! - 1;
        line >= locations.firstLine[location]!;
        line--
      ) {
        const at = lines.functionIndex[line]!;
        node = this.#nodes.find(node, (nameOf[at] ||= this.#intern(strings, functions.name[at]!)));
        if (node === 0) return LEAVING;
      }
      return node;
    };
  }

  #intern({ bytes, offsets }: Symbols["strings"], index: number): number {
    return this.#names.intern(bytes, offsets[index]!, offsets[index + 1]!);
  }
}
