import { crc32 } from "node:zlib";
import { type ExactColumn, grown } from "@hearth/columns";
import { stableMix } from "@hearth/symbols";

import { kthLargestOf } from "../kth-largest.ts";
import type { TreeNodes } from "../tree-builder.ts";
import { treeTotals } from "../tree.ts";
import { SketchNodes } from "./sketch-nodes.ts";
import { type Bounds, decodeCandidates, type Candidates, roughValues, type Sketch } from "./sketch.ts";

/**
 * A partial call tree to add to a sketch, which keeps only the heavy nodes (those with the largest
 * totals), and bounds on the rest. Unlike in a `Tree`, names may repeat, also among siblings.
 */
export interface SketchInput extends TreeNodes {
  readonly self: ExactColumn;
}

/**
 * A query asks each backend for a sketch, and repeats that in further rounds until the top of the
 * tree is exact. `sketch.ts` explains rounds and candidates.
 */
export interface SketchOptions {
  /** The number of nodes in the query's final result, or 0 to keep all nodes. */
  readonly maxNodes: number;
  /** The number of nodes to report, besides candidates and ties. A smaller tree stays whole. */
  readonly reportNodes: number;
  /** The number of nodes to hold between partial trees, besides candidates. */
  readonly maxBufferedNodes: number;
  /** In rounds after the first, the candidates for the result, which must be counted exactly. */
  readonly candidates?: Candidates | undefined;
}

/**
 * The first round keeps this many times the nodes of the result. That is enough for partial trees
 * that resemble each other, such as the blocks of one service, to need no second round.
 */
export const SKETCH_MARGIN = 4;

/**
 * In each partial tree, this many times the nodes of the result count as heavy, if there is room.
 * It is more than we report, because keeping too few costs a round that reads all samples again.
 */
const INPUT_MARGIN = 5;
/**
 * The heaviest nodes, up to this many times those of the result, keep all their children if there
 * is room. A child may be heavy in another sketch and not occur here at all, such as a function of
 * another release. Only a complete list of children proves that without a further round.
 */
const PARENT_MARGIN = 1.5;

const NO_NODE = 0xffff_ffff;

/**
 * Adds up call trees in bounded memory, keeping the heavy hitters and error bounds as in lossy
 * counting (Manku and Motwani, 2002).
 */
export class SketchBuilder {
  readonly #options: SketchOptions;
  #sum = new SketchNodes();
  /** The share of each candidate's children examined so far. Candidates are first in `#sum`. */
  readonly #examinedShares: Float64Array = new Float64Array(0);
  readonly #pathHashes: Int32Array;

  constructor(options: SketchOptions) {
    this.#options = options;
    if (options.candidates) {
      const { tree, examinedShares } = decodeCandidates(options.candidates);
      this.#sum.addNodes(tree);
      this.#examinedShares = examinedShares;
    }
    this.#pathHashes = new Int32Array(this.#examinedShares.length);
    const { parent, frame } = this.#sum.nodes;
    const hashOf = this.#hasher(this.#sum.names.view());
    for (let node = 1; node < this.#examinedShares.length; node++)
      this.#pathHashes[node] = hashOf(parent[node]!, frame[node]!);
  }

  get nodeCount(): number {
    return this.#sum.nodes.count;
  }

  add(partial: SketchInput): void {
    const { maxNodes, maxBufferedNodes, candidates } = this.#options;
    const totals = treeTotals(partial.parent, partial.self);
    if (candidates) this.#addSlices(partial, totals, candidates.width);
    else this.#addHeavy(partial, totals);
    if (maxNodes === 0 || this.nodeCount <= this.#examinedShares.length + maxBufferedNodes) return;
    const count = Math.ceil(maxBufferedNodes / 2);
    const heaviest = this.#heaviest({ count, maxExtra: count / 2, keepsTies: false });
    this.#sum = new SketchNodes();
    this.#sum.add(heaviest);
  }

  build(): Sketch {
    const { maxNodes, reportNodes, candidates } = this.#options;
    const fits = !this.#sum.hasBounds && this.nodeCount <= reportNodes;
    const count = candidates || fits ? reportNodes : Math.min(reportNodes, SKETCH_MARGIN * maxNodes);
    return this.#heaviest({
      count: maxNodes === 0 ? Infinity : count,
      maxExtra: reportNodes - count,
      keepsTies: true,
    });
  }

  /**
   * A shortcut for `add` and `build`. If `partial` is the only tree and is within the node limits,
   * it is its own sketch. Otherwise, this returns undefined. Most queries have just one small tree,
   * and copying it would make them a quarter slower.
   *
   * @param partial - must have distinct names, of which the first is empty, and no total of 0.
   */
  asSketch(partial: SketchInput): Sketch | undefined {
    const { reportNodes, maxBufferedNodes, candidates } = this.#options;
    const isAlone = !candidates && this.nodeCount === 1 && !this.#sum.hasBounds;
    const isWhole = isAlone && partial.parent.length <= Math.min(reportNodes, maxBufferedNodes);
    return isWhole && !hasEqualSiblings(partial) ? { tree: partial, bounds: undefined } : undefined;
  }

  /**
   * Adds a tree in the first round. For a heavy node, its children are added too. A light node only
   * gets its total, so how that divides among its descendants stays `hidden`.
   */
  #addHeavy(partial: SketchInput, totals: ExactColumn): void {
    const { parent, name, self } = partial;
    const sum = this.#sum;
    const nameOf = sum.namesFrom(partial.names);
    const rough = roughValues(totals);
    const roughSelf = roughValues(self);
    const heavy = this.#heavyTotal(rough);
    const own = new Uint32Array(parent.length).fill(NO_NODE, 1);
    let hidden = new Float64Array(0);
    // Siblings with the same name become one node of the sketch. We add the heavy nodes in a first
    // pass, so that a light sibling finds that node with its children. In the other order, it would
    // hide its total there, and make a heavy node inexact.
    for (const least of heavy > 1 ? [heavy, 1] : [1]) {
      for (let node = 1; node < own.length; node++) {
        const above = own[parent[node]!]!;
        if (above === NO_NODE || own[node] !== NO_NODE || rough[parent[node]!]! < least || rough[node] === 0)
          continue;
        const target = sum.nodes.child(above, nameOf(name[node]!));
        if (rough[node]! < least) continue;
        const opens =
          rough[node]! >= heavy || rough[node] === roughSelf[node] || sum.nodes.hasChildren(target);
        sum.selfWithFolded.addFrom(target, opens ? self : totals, node);
        if (opens) sum.self.addFrom((own[node] = target), self, node);
        else (hidden = grown(hidden, target + 1))[target]! += rough[node]!;
      }
    }
    if (hidden.length > 0) sum.bound(boundsOf(sum.nodes, hidden));
  }

  /** Returns the smallest total that counts as heavy, or 0 if there is room for the whole tree. */
  #heavyTotal(totals: Float64Array): number {
    const { maxNodes, reportNodes, maxBufferedNodes } = this.#options;
    const wide = INPUT_MARGIN * maxNodes;
    const capacity = Math.min(reportNodes, maxBufferedNodes);
    if (maxNodes === 0 || (!this.#sum.hasBounds && this.nodeCount + totals.length <= capacity)) return 0;
    const count = Math.min(wide, Math.floor(maxBufferedNodes / 4));
    return kthLargestOf(totals, Math.max(SKETCH_MARGIN * maxNodes, count));
  }

  /** Adds the candidates, and the subtrees of those children whose hash this round examines. */
  #addSlices({ names, parent, name, self }: SketchInput, totals: ExactColumn, width: number): void {
    const sum = this.#sum;
    const examinedShares = this.#examinedShares;
    const [nameOf, hashOf] = [sum.namesFrom(names), this.#hasher(names)];
    const isExamined = (candidate: number, child: number): boolean => {
      if (sum.nodes.find(candidate, nameOf(child)) !== 0) return true;
      const hash = examinedShares[candidate]! < 1 ? (hashOf(candidate, child) >>> 0) / 2 ** 32 : 0;
      return hash >= examinedShares[candidate]! && hash < examinedShares[candidate]! + width;
    };
    const rough = roughValues(totals);
    const own = new Uint32Array(parent.length).fill(NO_NODE, 1);
    for (let node = 1; node < own.length; node++) {
      const above = own[parent[node]!]!;
      if (above === NO_NODE || rough[node] === 0) continue;
      if (above >= examinedShares.length || isExamined(above, name[node]!)) {
        own[node] = sum.nodes.child(above, nameOf(name[node]!));
        sum.self.addFrom(own[node]!, self, node);
        sum.selfWithFolded.addFrom(own[node]!, self, node);
      } else sum.selfWithFolded.addFrom(above, totals, node);
    }
  }

  /** Returns a hash function for the path to a candidate's child, equal in all processes. */
  #hasher({ bytes, offsets }: TreeNodes["names"]): (candidate: number, name: number) => number {
    const hashes = new Int32Array(offsets.length);
    return (candidate, name) => {
      hashes[name] ||= crc32(bytes.subarray(offsets[name], offsets[name + 1]));
      return stableMix(this.#pathHashes[candidate]!, hashes[name]);
    };
  }

  /**
   * Picks the candidates, and the `count` others that may be the heaviest.
   *
   * @param options.maxExtra - how many more may be picked for {@link PARENT_MARGIN}.
   * @param options.keepsTies - also picks every node that would be in the query's result if this
   *   were the only sketch.
   */
  #heaviest({ count, maxExtra, keepsTies }: { count: number; maxExtra: number; keepsTies: boolean }): Sketch {
    const measures = this.#sum.measure();
    const { lower, upper } = measures;
    const first = Math.max(1, this.#examinedShares.length);
    const isKept = new Uint8Array(upper.length).fill(1);
    if (upper.length - first <= count) return this.#sum.pick(isKept, measures);
    const last = kthLargestOf(upper.subarray(first), count);
    const resultThreshold = keepsTies ? kthLargestOf(lower.subarray(1), this.#options.maxNodes) : Infinity;
    let tiesLeft = count;
    for (let node = first; node < upper.length; node++) if (upper[node]! > last) tiesLeft--;
    for (let node = first; node < upper.length; node++) {
      const isHeavy = upper[node]! > last || (upper[node] === last && tiesLeft-- > 0);
      if (!isHeavy && lower[node]! < resultThreshold) isKept[node] = 0;
    }
    return this.#sum.pick(this.#withAllChildren(isKept, upper, maxExtra) ?? isKept, measures);
  }

  /** Adds all children of the heaviest nodes. Returns undefined if that adds over `maxExtra`. */
  #withAllChildren(isKept: Uint8Array, upper: Float64Array, maxExtra: number): Uint8Array | undefined {
    const { parent } = this.#sum.nodes;
    const heavy = kthLargestOf(upper, Math.ceil(PARENT_MARGIN * this.#options.maxNodes));
    const isWanted = isKept.slice();
    for (let node = 1, left = maxExtra; node < isKept.length; node++) {
      if (isKept[node] === 1 || isKept[parent[node]!] === 0 || upper[parent[node]!]! < heavy) continue;
      if (left-- < 1) return undefined;
      isWanted[node] = 1;
    }
    return isWanted;
  }
}

function hasEqualSiblings({ names, parent, name }: TreeNodes): boolean {
  const [firstChild, nextSibling] = [new Uint32Array(parent.length), new Uint32Array(parent.length)];
  for (let node = 1; node < parent.length; node++) {
    nextSibling[node] = firstChild[parent[node]!]!;
    firstChild[parent[node]!] = node;
  }
  const lastParent = new Int32Array(names.offsets.length).fill(-1);
  for (let above = 0; above < parent.length; above++) {
    for (let node = firstChild[above]!; node !== 0; node = nextSibling[node]!) {
      if (lastParent[name[node]!] === above) return true;
      lastParent[name[node]!] = above;
    }
  }
  return false;
}

/** A hidden value may belong to any descendant of its node. */
function boundsOf({ parent, count }: SketchNodes["nodes"], hidden: Float64Array): Bounds {
  const [maxError, maxOmittedChild] = [new Float64Array(count), new Float64Array(count)];
  maxOmittedChild.set(hidden.subarray(0, count));
  for (let node = 1; node < count; node++) {
    // A node's total may lack all that its ancestors hide. What the node hides itself is in its
    // total, but some of that may belong to its self value. A bound of 0 would promise that both
    // are exact, so `Math.sign` adds 1 if the node hides anything.
    maxError[node] = maxOmittedChild[parent[node]!]! + Math.sign(maxOmittedChild[node]!);
    maxOmittedChild[node]! += maxOmittedChild[parent[node]!]!;
  }
  return { maxError, maxOmittedChild };
}
