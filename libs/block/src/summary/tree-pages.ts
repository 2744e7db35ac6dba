/**
 * A summed tree is stored in pages. The children of a node are all in one page, and the heavier the
 * node, the earlier that page. Any number of first pages is therefore the top of the tree.
 *
 * A page continues, depth first, below each node that earlier pages have deferred to it. It has
 * three columns of varints: the frames of its new nodes, and the shapes and values of both the
 * continued and the new nodes. An even shape is twice the number of children, and comes with the
 * node's own value. The shape `2p + 1` defers the node to page `p`, and comes with its total.
 */
import {
  type ExactColumn,
  ExactSums,
  MAX_VARINT_BYTES,
  VarintReader,
  WORD,
  keepShape,
} from "@hearth/columns";
import { DataLossError } from "@hearth/errors";
import type { PrefixTree, StacktraceColumns } from "@hearth/symbols";
import { SectionReader, SectionWriter } from "../codec/section-bytes.ts";

export interface TreePage {
  readonly raw: Uint8Array;
  /** The number of nodes that the page adds. The root is not counted. */
  readonly nodeCount: number;
}

/** Each page makes the tree about this many times as large. */
const PAGE_GROWTH = 2;
/** Totals are ordered by class, which needs no sort. There are eight classes per power of two. */
const CLASS_COUNT = 8 * 64;

/** The nodes of a tree that have a total, with their children as linked lists that end in 0. */
interface LinkedTree {
  readonly total: ExactColumn;
  readonly firstChild: Uint32Array;
  readonly nextSibling: Uint32Array;
}

/**
 * Encodes the nodes of `tree` that have a total. A page is valid until the next one is asked for.
 *
 * @param options.locationOf - the number that is stored for each frame.
 */
export function* encodeTreePages(
  tree: PrefixTree,
  self: ExactColumn,
  { locationOf, firstPageNodes }: { locationOf: Uint32Array; firstPageNodes: number },
): Generator<TreePage> {
  const linked = linkTree(tree, self);
  const { total, firstChild, nextSibling } = linked;
  const pageOf = assignPages(tree, linked, firstPageNodes);
  const [frames, shapes, values] = [new SectionWriter(), new SectionWriter(), new SectionWriter()];
  const deferred: number[][] = [[0]];
  const writeBelow = (top: number, page: number): number => {
    for (let node = top, count = 0; ; count++) {
      const isDeferred = pageOf[node]! > page;
      if (isDeferred) (deferred[pageOf[node]!] ??= []).push(node);
      shapes.uint(isDeferred ? 2 * pageOf[node]! + 1 : 2 * childCount(linked, node));
      const { low, high } = isDeferred ? total : self;
      values.exact(low[node]!, high?.[node] ?? 0);
      if (!isDeferred && firstChild[node] !== 0) node = firstChild[node]!;
      else {
        while (node !== top && nextSibling[node] === 0) node = tree.parent[node]!;
        if (node === top) return count;
        node = nextSibling[node]!;
      }
      frames.uint(locationOf[tree.frame[node]!]!);
    }
  };
  const out = new SectionWriter();
  for (let page = 0; page < deferred.length; page++) {
    const nodeCount = (deferred[page] ?? []).reduce((sum, top) => sum + writeBelow(top, page), 0);
    out.clear();
    for (const column of [frames, shapes, values]) {
      out.uint(column.length);
      out.bytes(column.written());
      column.clear();
    }
    yield { raw: out.written(), nodeCount };
  }
}

function linkTree({ parent, count }: PrefixTree, { low, high }: ExactColumn): LinkedTree {
  const total = new ExactSums(count);
  const firstChild = new Uint32Array(count);
  const nextSibling = new Uint32Array(count);
  for (let node = count - 1; node > 0; node--) {
    total.add(node, low[node]!, high?.[node]);
    if (total.low[node] === 0 && !total.high?.[node]) continue;
    const above = parent[node]!;
    total.add(above, total.low[node]!, total.high?.[node]);
    nextSibling[node] = firstChild[above]!;
    firstChild[above] = node;
  }
  return { total, firstChild, nextSibling };
}

function childCount({ firstChild, nextSibling }: LinkedTree, node: number): number {
  let count = 0;
  for (let child = firstChild[node]!; child !== 0; child = nextSibling[child]!) count++;
  return count;
}

/** Returns the page of each node's children, which is never before the page of the node itself. */
function assignPages({ count }: PrefixTree, linked: LinkedTree, firstPageNodes: number): Uint8Array {
  const pageOf = new Uint8Array(count);
  if (count <= firstPageNodes) return pageOf;
  const { low, high } = linked.total;
  const classOf = (node: number): number =>
    Math.floor(8 * Math.log2(low[node]! + (high?.[node] ?? 0) * WORD));
  // Entry `c + 1` becomes the number of nodes that precede the next list of class `c`.
  const before = new Uint32Array(CLASS_COUNT + 1);
  for (let node = 0; node < count; node++)
    if (linked.firstChild[node] !== 0) before[classOf(node)]! += childCount(linked, node);
  for (let c = CLASS_COUNT - 1; c >= 0; c--) before[c]! += before[c + 1]!;
  for (let node = 0; node < count; node++) {
    if (linked.firstChild[node] === 0) continue;
    const at = classOf(node) + 1;
    for (let end = firstPageNodes; end <= before[at]!; end *= PAGE_GROWTH) pageOf[node]!++;
    before[at]! += childCount(linked, node);
  }
  return pageOf;
}

/** Decodes the first pages of a tree, one after another. */
export class TreePageDecoder {
  readonly nodes: StacktraceColumns;
  readonly self: ExactSums;
  /** The totals of the nodes whose children are in later pages, if there are any. */
  hidden: ExactSums | undefined;
  readonly #unit: number;
  readonly #locationCount: number;
  /** The nodes that each page continues. */
  readonly #deferred: number[][];
  #page = 0;
  #count = 1;

  /**
   * @param pages - the pages that will be decoded.
   * @param unit - the factor for the stored values.
   */
  constructor(pages: readonly Pick<TreePage, "nodeCount">[], unit: number, locationCount: number) {
    const count = pages.reduce((sum, { nodeCount }) => sum + nodeCount, 1);
    this.nodes = { parent: new Uint32Array(count), location: new Uint32Array(count) };
    this.self = new ExactSums(count);
    this.#unit = unit;
    this.#locationCount = locationCount;
    this.#deferred = pages.map((_, page) => (page === 0 ? [0] : []));
  }

  /** @throws {DataLossError} if the page is damaged. */
  add({ raw, nodeCount }: TreePage): void {
    const reader = new SectionReader(raw, "sums");
    const column = (): VarintReader => new VarintReader(reader.bytes(reader.uint()), damaged);
    const [frames, shapes, values] = [column(), column(), column()];
    reader.end();
    const end = this.#count + nodeCount;
    this.#readFrames(frames, end);
    const open: number[] = [];
    for (const top of this.#deferred[this.#page]!) this.#readBelow(top, shapes, values, open);
    const hasRest = [frames, shapes, values].some(({ position, bytes }) => position !== bytes.length);
    if (hasRest || this.#count !== end) throw damaged();
    this.#page++;
  }

  #readFrames(frames: VarintReader, end: number): void {
    const { location } = this.nodes;
    for (let node = this.#count; node < end; node++) {
      const frame = frames.number(MAX_VARINT_BYTES);
      if (frame >= this.#locationCount) throw damaged();
      location[node] = frame;
    }
  }

  /** @param open - room for a stack that holds a node once for each child that is still to come. */
  #readBelow(top: number, shapes: VarintReader, values: VarintReader, open: number[]): void {
    const { parent } = this.nodes;
    const { low } = this.self;
    const unit = this.#unit;
    const end = parent.length;
    let count = this.#count;
    for (let node = top, depth = 0; ; node = count++) {
      if (node !== top) parent[node] = open[--depth]!;
      const shape = shapes.number(MAX_VARINT_BYTES);
      const value = values.number(MAX_VARINT_BYTES);
      if (shape & 1) this.#add(this.#defer(node, shape >>> 1), node, value, values);
      else {
        if (value * unit < WORD) low[node] = value * unit;
        else this.#add(this.self, node, value, values);
        if (count + depth + (shape >>> 1) > end) throw damaged();
        for (let left = shape >>> 1; left > 0; left--) open[depth++] = node;
      }
      if (depth === 0) break;
    }
    this.#count = count;
  }

  /** Returns the column for the node's total, unless its children will be read. */
  #defer(node: number, page: number): ExactSums | undefined {
    if (page <= this.#page) throw damaged();
    if (page >= this.#deferred.length) return (this.hidden ??= new ExactSums(this.nodes.parent.length));
    this.#deferred[page]!.push(node);
    return undefined;
  }

  #add(sums: ExactSums | undefined, node: number, value: number, { low, high }: VarintReader): void {
    if (value * this.#unit < WORD) return sums?.add(node, value * this.#unit);
    // A large value has been rounded, but its reader still has all the bits.
    const exact = (value < WORD ? BigInt(value) : (BigInt(high) << 32n) + BigInt(low)) * BigInt(this.#unit);
    sums?.add(node, Number(exact % BigInt(WORD)), Number(exact / BigInt(WORD)));
  }
}

keepShape(new TreePageDecoder([], 1, 0));

function damaged(): DataLossError {
  return new DataLossError("block: a page of a summary is damaged: section=sums");
}
