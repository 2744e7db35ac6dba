import { grown, type Memory, picked } from "@hearth/columns";
import {
  binaryName,
  expandStacks,
  frameName,
  type FrameNumbers,
  mergeStacks,
  PairInterner,
  PrefixTree,
  type StringColumn,
  StringInterner,
  type Symbols,
  withSystemBinaries,
} from "@hearth/symbols";

/** Functions, each with a name and a file as indexes into `strings`. Frame 0 is empty. */
export interface Frames {
  readonly strings: StringColumn;
  readonly name: Uint32Array;
  readonly file: Uint32Array;
  /**
   * Has a 1 for each frame that is named after its address. The array may be shorter than `name`,
   * and missing entries count as 0.
   */
  readonly isAddress: Uint32Array;
}

/**
 * Stack traces by function. Each inlined call is a frame, and a location without a function is
 * named after its address. Node 0 is the root, and parents come before their children.
 */
export interface CallTree {
  readonly frames: Frames;
  readonly parent: Uint32Array;
  readonly frame: Uint32Array;
  /** Trees with the same object here have the same numbers for their frames. */
  readonly frameTable?: object;
}

/** The ID of a table that belongs to one dataset or query, and so appears in no cache key. */
export const NO_ID = -1;

/** A call tree into which the stack traces of datasets are merged. It only grows. */
export class CallTable {
  /** Identifies the table in cache keys, because the number of a node is valid only in it. */
  readonly id: number;
  readonly #strings = new StringInterner();
  readonly #frames = new PairInterner();
  readonly #nodes: PrefixTree;
  #isAddress = new Uint32Array(0);

  constructor(id: number, expectedCount = 4096) {
    this.id = id;
    this.#nodes = new PrefixTree(expectedCount);
    this.#frames.intern(0, 0);
  }

  /** The number of nodes, including the root. */
  get count(): number {
    return this.#nodes.count;
  }

  get sizeBytes(): number {
    return this.#strings.sizeBytes + 24 * (this.#strings.count + this.#frames.count + this.count);
  }

  /**
   * Adds all stack traces, and returns the node of each.
   *
   * @param isWanted - has a 0 for each stack trace to leave out, and for all that extend it.
   */
  merge(symbols: Symbols, isWanted?: Uint8Array): Uint32Array {
    return mergeStacks(symbols, this.#framesOf(symbols), this.#nodes, isWanted);
  }

  /** Adds only the frames, and returns the stack traces as a tree in which siblings may repeat. */
  unmerged(symbols: Symbols, memory: Memory): CallTree & { readonly nodeOf: Uint32Array } {
    return {
      ...expandStacks(symbols, this.#framesOf(symbols), memory),
      frames: this.view().frames,
      frameTable: this,
    };
  }

  /** Like {@link merge}, for the nodes of another call tree. */
  mergeTree({ frames: { strings, name, file, isAddress }, parent, frame }: CallTree): Uint32Array {
    const text = this.#stringsFrom(strings);
    const frames = name.map((_, i) => this.#frames.intern(text(name[i]!), text(file[i]!)));
    for (const [i, own] of frames.entries()) if (isAddress[i]) this.#markAddress(own);
    const nodes = this.#nodes;
    const nodeOf = new Uint32Array(parent.length);
    for (let i = 1; i < parent.length; i++) nodeOf[i] = nodes.child(nodeOf[parent[i]!]!, frames[frame[i]!]!);
    return nodeOf;
  }

  /** Returns the tree as it is now, without copying it. */
  view(): CallTree {
    const { parent, frame, count } = this.#nodes;
    const { first, second, count: frameCount } = this.#frames;
    const columns = { name: first.subarray(0, frameCount), file: second.subarray(0, frameCount) };
    return {
      frames: { strings: this.#strings.view(), ...columns, isAddress: this.#isAddress },
      parent: parent.subarray(0, count),
      frame: frame.subarray(0, count),
    };
  }

  /**
   * Returns a function that translates an index into `strings` to one into the table's. The datasets
   * of a service list their functions in much the same order, so we first try the next entry.
   */
  #stringsFrom({ bytes, offsets }: StringColumn): (index: number) => number {
    const own = new Uint32Array(offsets.length);
    let last = 0;
    return (i) =>
      (own[i] ||= last = this.#strings.internWithGuess(bytes, offsets[i]!, offsets[i + 1]!, last + 1));
  }

  #markAddress(frame: number): void {
    (this.#isAddress = grown(this.#isAddress, frame + 1))[frame] = 1;
  }

  #framesOf(symbols: Symbols): FrameNumbers {
    return {
      ofLine: this.#framesOfLines(withSystemBinaries(symbols)),
      ofAddress: this.#framesOfAddresses(symbols),
    };
  }

  #framesOfLines({ strings, functions, lines }: Symbols): Uint32Array {
    const text = this.#stringsFrom(strings);
    const [names, files] = [functions.name.map(text), functions.filename.map(text)];
    const frames = names.map((name, i) => this.#frames.intern(name, files[i]!));
    return picked(frames, lines.functionIndex);
  }

  #framesOfAddresses({ strings: { bytes, offsets }, mappings, locations }: Symbols): Uint32Array {
    const { mapping, firstLine, addressLow, addressHigh } = locations;
    const binaries: string[] = [];
    const frames = new Uint32Array(mapping.length);
    for (let i = 1; i < frames.length; i++) {
      if (firstLine[i] !== firstLine[i + 1]) continue;
      const path = mappings.filename[mapping[i]!]!;
      const binary = (binaries[mapping[i]!] ??= binaryName(bytes.subarray(offsets[path], offsets[path + 1])));
      const name = frameName(binary, { low: addressLow[i]!, high: addressHigh[i]! });
      frames[i] = this.#frames.intern(this.#strings.internString(name), 0);
      this.#markAddress(frames[i]!);
    }
    return frames;
  }
}

/** Extracts small trees from a large one, in time proportional to the size of the small tree. */
export class Subtrees {
  /** These map the large tree's indexes to the small tree's. They are all zeros between calls. */
  #newNode = new Uint32Array(0);
  #newFrame = new Uint32Array(0);

  /** Returns the tree of `nodes` and their ancestors, and the number that each has in it. */
  of(whole: CallTree, nodes: Uint32Array): CallTree & { readonly nodeOf: Uint32Array } {
    const newNode = (this.#newNode = grown(this.#newNode, whole.parent.length));
    const newFrame = (this.#newFrame = grown(this.#newFrame, whole.frames.name.length));
    const used = numberWithAncestors(whole.parent, nodes, newNode);
    const [parent, frame] = [new Uint32Array(used.length), new Uint32Array(used.length)];
    const usedFrames = [0];
    for (let node = 1; node < used.length; node++) {
      const old = whole.frame[used[node]!]!;
      parent[node] = newNode[whole.parent[used[node]!]!]!;
      frame[node] = old && (newFrame[old] ||= usedFrames.push(old) - 1);
    }
    const nodeOf = picked(newNode, nodes);
    for (let i = 0; i < used.length; i++) newNode[used[i]!] = 0;
    for (const old of usedFrames) newFrame[old] = 0;
    const { strings, name, file, isAddress } = whole.frames;
    const kept = new Uint32Array(usedFrames);
    const columns = {
      name: picked(name, kept),
      file: picked(file, kept),
      isAddress: picked(isAddress, kept),
    };
    return { frames: { strings, ...columns }, parent, frame, nodeOf };
  }
}

/** Lists the root, `nodes` and their ancestors, parents first, and notes each one's position. */
function numberWithAncestors(parent: Uint32Array, nodes: Uint32Array, position: Uint32Array): Uint32Array {
  let used = new Uint32Array(Math.min(parent.length, 2 * nodes.length + 1));
  let count = 1;
  for (let i = 0; i < nodes.length; i++) {
    const start = count;
    for (let node = nodes[i]!; node !== 0 && position[node] === 0; node = parent[node]!) count++;
    if (count > used.length) used = grown(used, count);
    for (let node = nodes[i]!, at = count - 1; at >= start; node = parent[node]!, at--)
      used[(position[node] = at)] = node;
  }
  return used.subarray(0, count);
}
