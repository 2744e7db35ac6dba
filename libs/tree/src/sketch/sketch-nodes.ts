import { type ExactColumn, ExactSums, grown, WORD } from "@hearth/columns";
import { PrefixTree, type StringColumn, StringInterner } from "@hearth/symbols";

import { GrowableSums } from "../growable-sums.ts";
import type { TreeNodes } from "../tree-builder.ts";
import { FOLDED, nameCount, treeTotals } from "../tree.ts";
import { roughValues, type Sketch } from "./sketch.ts";

/**
 * A sum of sketches: call trees whose small nodes are folded into one placeholder per parent, with
 * bounds on what that hides. Nodes are numbered in the order in which they are added.
 */
export class SketchNodes {
  readonly names = new StringInterner();
  readonly nodes = new PrefixTree();
  readonly self = new GrowableSums();
  /** The self value of each node, plus what is folded into it. */
  readonly selfWithFolded = new GrowableSums();
  /**
   * How much each node's total may be too low, and the most that an omitted child can have.
   * These columns lack the nodes that were added since the last call of `bound`.
   */
  maxError = new Float64Array(1);
  maxOmittedChild = new Float64Array(1);
  hasBounds = false;
  #boundCount = 1;

  /** Returns a function that translates an index into `names` to an index into `this.names`. */
  namesFrom({ bytes, offsets }: StringColumn): (name: number) => number {
    const own = new Uint32Array(nameCount({ bytes, offsets }));
    return (name) => (own[name] ||= this.names.intern(bytes, offsets[name]!, offsets[name + 1]!));
  }

  /**
   * Adds nodes without values, and returns their numbers. A placeholder gets its parent's number.
   */
  addNodes({ names, parent, name }: TreeNodes): Uint32Array {
    const nameOf = this.namesFrom(names);
    const own = new Uint32Array(parent.length);
    for (let node = 1; node < own.length; node++) {
      const above = own[parent[node]!]!;
      own[node] = name[node] === FOLDED ? above : this.nodes.child(above, nameOf(name[node]!));
    }
    return own;
  }

  add({ tree, bounds }: Sketch): void {
    const own = this.addNodes(tree);
    const source = new Uint32Array(this.nodes.count);
    for (let node = 1; node < own.length; node++) {
      this.selfWithFolded.addFrom(own[node]!, tree.self, node);
      if (tree.name[node] === FOLDED) continue;
      this.self.addFrom(own[node]!, tree.self, node);
      source[own[node]!] = node;
    }
    if (!bounds) return;
    const [maxError, maxOmittedChild] = [new Float64Array(source.length), new Float64Array(source.length)];
    for (let node = 0; node < source.length; node++) {
      const isPresent = node === 0 || source[node] !== 0;
      const inherited = maxOmittedChild[this.nodes.parent[node]!]!;
      maxError[node] = isPresent ? bounds.maxError[source[node]!]! : inherited;
      maxOmittedChild[node] = isPresent ? bounds.maxOmittedChild[source[node]!]! : inherited;
    }
    this.bound({ maxError, maxOmittedChild });
  }

  /** Gives each new node its parent's `maxOmittedChild` as its bounds, and then adds `more`. */
  bound(more?: Sketch["bounds"]): void {
    const { parent, count } = this.nodes;
    const maxError = (this.maxError = grown(this.maxError, count));
    const maxOmittedChild = (this.maxOmittedChild = grown(this.maxOmittedChild, count));
    for (let node = this.#boundCount; node < count; node++)
      maxError[node] = maxOmittedChild[node] = maxOmittedChild[parent[node]!]!;
    this.#boundCount = count;
    if (!more) return;
    this.hasBounds = true;
    for (let node = 0; node < count; node++) {
      maxError[node]! += more.maxError[node]!;
      maxOmittedChild[node]! += more.maxOmittedChild[node]!;
    }
  }

  /** Returns the totals that were counted, and the least and the most that each can really be. */
  measure(): Measures {
    this.bound();
    const { parent, count } = this.nodes;
    const totals = treeTotals(parent.subarray(0, count), this.selfWithFolded.view(count));
    const lower = roughValues(totals);
    const upper = lower.slice();
    for (let node = 1; node < count; node++)
      upper[node] = Math.min(upper[parent[node]!]!, lower[node]! + this.maxError[node]!);
    return { totals, lower, upper };
  }

  /**
   * Returns a sketch with some of the nodes, in the same order, followed by the folded nodes.
   *
   * @param isKept - 1 for each node to keep. The root and each kept node's parent must be kept.
   */
  pick(isKept: Uint8Array, { totals, upper }: Measures): Sketch {
    const { parent, frame, count } = this.nodes;
    const moved = new Uint32Array(count);
    let keptCount = 0;
    for (let node = 0; node < count; node++) if (isKept[node] === 1) moved[node] = keptCount++;
    const picked = new PickedNodes(keptCount);
    const [self, selfWithFolded] = [this.self.view(count), this.selfWithFolded.view(count)];
    let { hasBounds } = this;
    for (let node = 0; node < count; node++) {
      const [own, above] = [moved[node]!, moved[parent[node]!]!];
      if (isKept[node] === 1) {
        picked.parent[own] = above;
        picked.name[own] = frame[node]!;
        picked.maxError[own] = this.maxError[node]!;
        picked.maxOmittedChild[own] = this.maxOmittedChild[node]!;
        picked.self.add(own, self.low[node]!, self.high?.[node]);
        const highRest = (selfWithFolded.high?.[node] ?? 0) - (self.high?.[node] ?? 0);
        picked.fold(own, selfWithFolded.low[node]! - self.low[node]!, highRest);
      } else if (isKept[parent[node]!] === 1) {
        picked.fold(above, totals.low[node]!, totals.high?.[node] ?? 0);
        picked.maxOmittedChild[above] = Math.max(picked.maxOmittedChild[above]!, upper[node]!);
        hasBounds = true;
      }
    }
    return picked.build(this.names.view(), hasBounds);
  }
}

export interface Measures {
  readonly totals: ExactColumn;
  /** The bounds on each node's real total. Neither is larger for a node than for its parent. */
  readonly lower: Float64Array;
  readonly upper: Float64Array;
}

/** The columns of a sketch, with room for a folded child under each kept node. */
class PickedNodes {
  readonly parent: Uint32Array;
  readonly name: Uint32Array;
  readonly self: ExactSums;
  readonly maxError: Float64Array;
  readonly maxOmittedChild: Float64Array;
  readonly #foldOf: Uint32Array;
  #count: number;

  constructor(keptCount: number) {
    this.parent = new Uint32Array(2 * keptCount);
    this.name = new Uint32Array(2 * keptCount);
    this.self = new ExactSums(2 * keptCount);
    this.maxError = new Float64Array(2 * keptCount);
    this.maxOmittedChild = new Float64Array(2 * keptCount);
    this.#foldOf = new Uint32Array(keptCount);
    this.#count = keptCount;
  }

  /** Adds `high · 2^52 + low` to the folded child of `node`. `low` may be negative. */
  fold(node: number, low: number, high: number): void {
    if (low === 0 && high === 0) return;
    const folded = (this.#foldOf[node] ||= this.#count++);
    this.parent[folded] = node;
    this.name[folded] = FOLDED;
    if (low < 0) this.self.add(folded, low + WORD, high - 1);
    else this.self.add(folded, low, high);
  }

  build(names: StringColumn, hasBounds: boolean): Sketch {
    const end = this.#count;
    const self = { low: this.self.low.subarray(0, end), high: this.self.high?.subarray(0, end) };
    const bounds = {
      maxError: this.maxError.subarray(0, end),
      maxOmittedChild: this.maxOmittedChild.subarray(0, end),
    };
    return {
      tree: { names, parent: this.parent.subarray(0, end), name: this.name.subarray(0, end), self },
      bounds: hasBounds ? bounds : undefined,
    };
  }
}
