import { grown } from "@hearth/arena";
import { CallTree, ROOT } from "../call-tree.ts";
import { FrameNames } from "../reading/frame-names.ts";
import { SEMICOLON, type Lines } from "../reading/text.ts";

/**
 * Adds stacks of the form `root;caller;leaf` to a call tree.
 *
 * Most of a stack repeats earlier lines, and comparing bytes is much faster than looking up frames.
 * So when the reader reaches an existing node, it compares the rest of the current line with the
 * line that created that node, and skips all frames that match. The nodes that one line creates
 * have consecutive IDs, so the skipped frames' nodes are found without any lookup.
 */
export class StackReader {
  readonly tree = new CallTree();
  readonly #names = new FrameNames(this.tree);
  readonly #lines: Lines;
  /** For each node, the position at which its name ends in the line that created it. */
  #nameEnds = new Uint32Array(1);
  /** For each frame, a recently added node with that frame, or `ROOT` if there is none. */
  #recentNodes = new Uint32Array(0);

  constructor(lines: Lines) {
    this.#lines = lines;
  }

  /** Returns the node for the current line up to `end`. A trailing semicolon adds no frame. */
  read(end: number): number {
    const { tree } = this;
    const lines = this.#lines;
    let node = ROOT;
    for (let start = lines.start; start < end;) {
      let nameEnd = lines.find(SEMICOLON, start, end);
      const knownCount = tree.nodes.count;
      const frame = this.#names.frame(lines.bytes, start, nameEnd);
      node = tree.child(node, frame);
      if (node === knownCount) {
        this.#setNameEnd(node, nameEnd);
        node = this.#copyCallees(node, frame, end);
        nameEnd = this.#nameEnds[node]!;
      } else {
        const last = this.#follow(node, nameEnd, end);
        nameEnd += this.#nameEnds[last]! - this.#nameEnds[node]!;
        node = last;
      }
      start = nameEnd + 1;
    }
    return node;
  }

  /**
   * Adds callees to the new node `added` without looking up their names. It finds an earlier line
   * that contains the same frame, and copies the following frames for as long as both lines match.
   * Returns the deepest node.
   */
  #copyCallees(added: number, frame: number, end: number): number {
    if (frame >= this.#recentNodes.length) this.#recentNodes = grown(this.#recentNodes, frame + 1);
    const earlier = this.#recentNodes[frame]!;
    this.#recentNodes[frame] = added;
    // Give up if the earlier node comes from the current line, because comparing a recursive stack
    // with itself would take quadratic time.
    if (earlier === ROOT || this.#nameEnds[earlier]! >= this.#lines.start) return added;
    const distance = this.#nameEnds[added]! - this.#nameEnds[earlier]!;
    const last = this.#follow(earlier, this.#nameEnds[added]!, end);
    let node = added;
    for (let callee = earlier + 1; callee <= last; callee++) {
      node = this.tree.child(node, this.tree.nodes.frame[callee]!);
      this.#setNameEnd(node, this.#nameEnds[callee]! + distance);
    }
    return node;
  }

  #setNameEnd(node: number, position: number): void {
    if (node === this.#nameEnds.length) this.#nameEnds = grown(this.#nameEnds, node + 1);
    this.#nameEnds[node] = position;
  }

  /**
   * Compares `[start, end)` of the current line with the text that follows `node` in the line that
   * created `node`. Returns the node of the last matching frame, or `node` if no frame matches.
   */
  #follow(node: number, start: number, end: number): number {
    const { bytes, view } = this.#lines;
    const nameEnds = this.#nameEnds;
    let earlier = nameEnds[node]!;
    let at = start;
    for (; at + 8 <= end && areEqualWords(view, at, earlier); at += 8) earlier += 8;
    for (; at < end && bytes[at] === bytes[earlier]; at++) earlier++;
    // A frame matches only if the semicolon after it matches too. The shared bytes contain no line
    // break, so every name that ends among them belongs to the same line.
    const { count } = this.tree.nodes;
    let last = node;
    while (last + 1 < count && nameEnds[last + 1]! < earlier && bytes[nameEnds[last + 1]!] === SEMICOLON)
      last++;
    return last;
  }
}

/**
 * Compares eight bytes at once, as floats. Zero is excluded because +0 equals -0. The result is
 * also false for NaN, so the caller must compare the remaining bytes one by one.
 */
function areEqualWords(view: DataView, first: number, second: number): boolean {
  const word = view.getFloat64(first, true);
  return word === view.getFloat64(second, true) && word !== 0;
}
