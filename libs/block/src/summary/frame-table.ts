import { heap, type Memory } from "@hearth/columns";
import { type PrefixTree, type Symbols, SymbolsBuilder, withSystemBinaries } from "@hearth/symbols";

/**
 * Numbers the frames of summaries. A frame is a function, told apart by its name and file, or an
 * address without a function. Frame 0 stands for no frame.
 */
export class FrameTable {
  readonly #builder: SymbolsBuilder;
  readonly #memory: Memory;

  constructor(memory: Memory = heap) {
    this.#builder = new SymbolsBuilder(memory);
    this.#memory = memory;
  }

  /**
   * Returns symbols in which stack trace `i` consists of frame `i`. The next addition voids them.
   */
  view(): Symbols {
    return this.#builder.view();
  }

  /** Adds all stack traces to a tree of this table's frames, and returns the node of each. */
  addStacks(symbols: Symbols, tree: PrefixTree): Uint32Array {
    const { frames, used } = singleFrames(withSystemBinaries(symbols), this.#memory);
    const frameOf = this.#builder.merge(frames, used);
    const { parent, location } = symbols.stacktraces;
    const { firstLine, mapping } = symbols.locations;
    const { functionIndex } = symbols.lines;
    const firstFunction = mapping.length;
    const nodeOf = this.#memory.uint32(parent.length);
    for (let i = 1, count = parent.length; i < count; i++) {
      const at = location[i]!;
      const first = firstLine[at]!;
      let line = firstLine[at + 1]!;
      let node = nodeOf[parent[i]!]!;
      if (line === first && at !== 0) node = tree.child(node, frameOf[at]!);
      while (line > first) node = tree.child(node, frameOf[firstFunction + functionIndex[--line]!]!);
      nodeOf[i] = node;
    }
    return nodeOf;
  }
}

/**
 * Makes a stack trace of one frame out of each location's address, and then out of each function.
 * Of the addresses, only those without a function are `used`.
 */
function singleFrames(symbols: Symbols, memory: Memory): { frames: Symbols; used: Uint32Array } {
  const { functions, locations } = symbols;
  const functionCount = functions.name.length;
  const locationCount = locations.mapping.length;
  const count = locationCount + functionCount;
  const padded = (column: Uint32Array): Uint32Array => {
    const longer = memory.uint32(count);
    longer.set(column);
    return longer;
  };
  const numbers = memory.uint32(count);
  const used = memory.uint32(count);
  const firstLine = memory.uint32(count + 1);
  for (let i = 1; i < count; i++) {
    numbers[i] = i;
    firstLine[i + 1] = Math.max(0, i + 1 - locationCount);
    if (i >= locationCount || locations.firstLine[i] === locations.firstLine[i + 1]) used[i] = i;
  }
  const zeros = memory.int32(functionCount);
  const frames = {
    ...symbols,
    functions: { ...functions, systemName: functions.name, startLine: zeros },
    locations: {
      mapping: padded(locations.mapping),
      addressLow: padded(locations.addressLow),
      addressHigh: padded(locations.addressHigh),
      isFolded: memory.uint8(count),
      firstLine,
    },
    lines: { functionIndex: numbers.subarray(0, functionCount), line: zeros },
    stacktraces: { parent: memory.uint32(count), location: numbers },
  };
  return { frames, used };
}
