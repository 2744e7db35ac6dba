import type { DatasetCallTree } from "@hearth/block";
import { ExactSums } from "@hearth/columns";
import { PairInterner, StringInterner } from "@hearth/symbols";
import { encodeTree, type Tree } from "@hearth/tree";
import type { SampleSums } from "./sample-sums.ts";

const NO_NODE = 0xffffffff;

/**
 * A call tree shared by all datasets that a worker thread reads. Sharing pays off because most of a
 * service's blocks contain the same stacks. The first time a dataset is read, its nodes are matched
 * to this tree by name and parent. After that, queries can sum samples directly by node index.
 */
export class SharedTree {
  /**
   * Identifies this tree in cache keys, because node indexes are valid only for the tree that
   * assigned them.
   */
  readonly id: number;
  readonly #names = new StringInterner();
  readonly #nodes = new PairInterner(4096);

  constructor(id: number) {
    this.id = id;
    this.#nodes.intern(NO_NODE, 0);
  }

  /** Number of nodes, including the root. */
  get count(): number {
    return this.#nodes.count;
  }

  /** The estimated memory usage of the tree's names and nodes. */
  get sizeBytes(): number {
    return this.#names.sizeBytes + this.#names.count * 16 + this.#nodes.count * 16;
  }

  /**
   * Merges `tree` into the shared tree, adding any missing nodes. Returns an array that maps each
   * input node to its index in the shared tree.
   */
  merge(tree: DatasetCallTree): Uint32Array {
    const { names, parent, name } = tree;
    const ownNames = new Uint32Array(names.offsets.length - 1);
    for (let i = 0; i < ownNames.length; i++) {
      ownNames[i] = this.#names.intern(names.bytes, names.offsets[i]!, names.offsets[i + 1]!);
    }
    const own = new Uint32Array(parent.length);
    for (let node = 1; node < parent.length; node++) {
      own[node] = this.#nodes.intern(own[parent[node]!]!, ownNames[name[node]!]!);
    }
    return own;
  }

  /**
   * Encodes the subset of this tree that `sums` needs: the nodes that have a value, plus their
   * ancestors.
   *
   * @param sums - the sum for each node in this tree.
   */
  encode(sums: SampleSums): Uint8Array {
    return encodeTree(this.#extract(sums));
  }

  #extract(sums: SampleSums): Tree {
    const parents = this.#nodes.first;
    const used = sums.usedNodes(parents);
    const moved = new Uint32Array(used.at(-1)! + 1);
    for (let i = 0; i < used.length; i++) moved[used[i]!] = i;
    const names = new NameSubset(this.#names);
    const parent = new Uint32Array(used.length);
    const name = new Uint32Array(used.length);
    const self = new ExactSums(used.length);
    for (let i = 1; i < used.length; i++) {
      const node = used[i]!;
      parent[i] = moved[parents[node]!]!;
      name[i] = names.number(this.#nodes.second[node]!);
      self.add(i, sums.low[node] ?? 0, sums.high?.[node] ?? 0);
    }
    return { names: names.build(), parent, name, self: { low: self.low, high: self.high } };
  }
}

/** Collects a subset of an interner's names and renumbers them in order of first use. */
class NameSubset {
  readonly #from: StringInterner;
  readonly #numbers: Uint32Array;
  readonly #chosen: number[] = [0];

  constructor(from: StringInterner) {
    this.#from = from;
    this.#numbers = new Uint32Array(from.count);
  }

  number(name: number): number {
    if (name !== 0 && this.#numbers[name] === 0) this.#numbers[name] = this.#chosen.push(name) - 1;
    return this.#numbers[name]!;
  }

  build(): { bytes: Uint8Array; offsets: Uint32Array } {
    return this.#from.pick(this.#chosen);
  }
}
