import {
  addressName,
  PairInterner,
  stringAt,
  StringInterner,
  type Symbols,
  withSystemBinaries,
} from "@hearth/symbols";

import type { LineTree } from "./aggregated-profile.ts";

const NO_PARENT = 0xffffffff;

/**
 * Merges stack traces into a {@link LineTree}. Frames are named as in the call trees of blocks:
 * each inlined call is a frame, and a location without a function is named after its address.
 */
export class LineTreeBuilder {
  readonly #strings = new StringInterner();
  /** Pairs of a name and a file. */
  readonly #functions = new PairInterner();
  /** Pairs of a function and a line. */
  readonly #frames = new PairInterner();
  /** Pairs of a parent and a frame. */
  readonly #nodes = new PairInterner(4096);

  constructor() {
    this.#nodes.intern(NO_PARENT, this.#frames.intern(this.#functions.intern(0, 0), 0));
  }

  /** Adds all stack traces, and returns the node of each. */
  merge(symbols: Symbols): Uint32Array {
    const { parent, location } = symbols.stacktraces;
    const { firstLine } = symbols.locations;
    const frames = this.#framesOfLines(withSystemBinaries(symbols));
    const addressFrames = new Uint32Array(firstLine.length);
    const nodeOf = new Uint32Array(parent.length);
    for (let i = 1; i < parent.length; i++) {
      const at = location[i]!;
      const first = firstLine[at]!;
      const end = firstLine[at + 1]!;
      let node = nodeOf[parent[i]!]!;
      if (first === end && at !== 0)
        node = this.#nodes.intern(node, (addressFrames[at] ||= this.#addressFrame(symbols, at)));
      for (let line = end - 1; line >= first; line--) node = this.#nodes.intern(node, frames[line]!);
      nodeOf[i] = node;
    }
    return nodeOf;
  }

  build(): LineTree {
    const strings = this.#strings.view();
    const texts = Array.from({ length: this.#strings.count }, (_, i) => stringAt(strings, i));
    const textsOf = (column: Uint32Array): string[] =>
      Array.from(column.subarray(0, this.#functions.count), (text) => texts[text]!);
    const { count, first: parents, second: frames } = this.#nodes;
    const [name, line] = [new Uint32Array(count), new Uint32Array(count)];
    for (let node = 1; node < count; node++) {
      name[node] = this.#frames.first[frames[node]!]!;
      line[node] = this.#frames.second[frames[node]!]!;
    }
    const parent = parents.slice(0, count).fill(0, 0, 1);
    return {
      names: textsOf(this.#functions.first),
      files: textsOf(this.#functions.second),
      parent,
      name,
      line,
    };
  }

  #framesOfLines({ strings: { bytes, offsets }, functions, lines }: Symbols): Uint32Array {
    const text = (index: number): number => this.#strings.intern(bytes, offsets[index]!, offsets[index + 1]!);
    const own = functions.name.map((name, i) =>
      this.#functions.intern(text(name), text(functions.filename[i]!)),
    );
    // Some profilers use negative numbers for unknown lines.
    return lines.functionIndex.map((index, i) =>
      this.#frames.intern(own[index]!, Math.max(0, lines.line[i]!)),
    );
  }

  #addressFrame({ locations, mappings, strings }: Symbols, location: number): number {
    const path = mappings.filename[locations.mapping[location]!]!;
    const binary = strings.bytes.subarray(strings.offsets[path], strings.offsets[path + 1]);
    const address = { low: locations.addressLow[location]!, high: locations.addressHigh[location]! };
    const name = this.#strings.internString(addressName(binary, address));
    return this.#frames.intern(this.#functions.intern(name, 0), 0);
  }
}
