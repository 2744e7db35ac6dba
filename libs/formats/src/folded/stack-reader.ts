import { grown } from "@hearth/arena";
import { CallTree, ROOT } from "../call-tree.ts";
import { FrameNames } from "../reading/frame-names.ts";
import { SEMICOLON, type Lines } from "../reading/text.ts";

/**
 * Adds stacks of the form `root;caller;leaf` to a call tree.
 *
 * Most of a stack repeats earlier lines, and comparing bytes is much faster than looking up frames.
 * So after reaching a known node, the reader follows the line that created it for as long as both
 * lines agree. This is easy because the nodes that one line creates have consecutive IDs.
 */
export class StackReader {
  readonly tree = new CallTree();
  readonly #names = new FrameNames(this.tree);
  readonly #lines: Lines;
  /** For each node, the position at which its name ends in the line that created it. */
  #nameEnds = new Uint32Array(1);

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
      node = tree.child(node, this.#names.frame(lines.bytes, start, nameEnd));
      if (node === knownCount) {
        if (node === this.#nameEnds.length) this.#nameEnds = grown(this.#nameEnds, node + 1);
        this.#nameEnds[node] = nameEnd;
      } else {
        const last = this.#follow(node, nameEnd, end);
        nameEnd += this.#nameEnds[last]! - this.#nameEnds[node]!;
        node = last;
      }
      start = nameEnd + 1;
    }
    return node;
  }

  /** Returns the deepest node of the line that created `node` that `[start, end)` also reaches. */
  #follow(node: number, start: number, end: number): number {
    const { bytes, view } = this.#lines;
    const nameEnds = this.#nameEnds;
    let earlier = nameEnds[node]!;
    let at = start;
    for (; at + 4 <= end && view.getInt32(at, true) === view.getInt32(earlier, true); at += 4) earlier += 4;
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
