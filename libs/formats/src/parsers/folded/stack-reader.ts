import { grown } from "@hearth/columns";
import { ParsedCallTree, ROOT } from "../../parsed/parsed-call-tree.ts";
import { FrameNames } from "../../reading/frame-names.ts";
import { SEMICOLON, type Lines } from "../../reading/text.ts";

/** Limits the memory that an extremely deep stack takes. */
const MAX_TRAIL_LENGTH = 1024;

/**
 * Adds stacks of the form `root;caller;leaf` to a call tree.
 *
 * Most of a stack repeats earlier lines, and comparing bytes is much faster than looking up frames.
 * So when the reader reaches an existing node, it compares the rest of the current line with the
 * line that created that node, and skips all frames that match. The nodes that one line creates
 * have consecutive IDs, so the skipped frames' nodes are found without any lookup.
 *
 * Most files are sorted, so the reader also skips the lookups that it made for the previous line,
 * as far as the two lines are equal.
 */
export class StackReader {
  readonly tree = new ParsedCallTree();
  readonly #names = new FrameNames(this.tree);
  readonly #lines: Lines;
  /** For each node, the position at which its name ends in the line that created it. */
  #nameEnds = new Uint32Array(1);
  /** For each frame, a recently added node with that frame, or `ROOT` if there is none. */
  #recentNodes = new Uint32Array(0);
  /**
   * The nodes that were looked up for the previous line, root first, and the offset from the start
   * of the line at which each name ends.
   */
  readonly #trail = { nodes: [] as number[], offsets: [] as number[], lineStart: 0, lineLength: 0 };

  constructor(lines: Lines) {
    this.#lines = lines;
  }

  /** Returns the node for the current line up to `end`. A trailing semicolon adds no frame. */
  read(end: number): number {
    const { tree } = this;
    const lines = this.#lines;
    const trail = this.#trail;
    let node = this.#resume(end);
    let nameEnd = lines.start + (trail.offsets.at(-1) ?? -1);
    let isNew = false;
    for (;;) {
      if (isNew) {
        this.#setNameEnd(node, nameEnd);
        node = this.#copyCallees(node, tree.nodes.frame[node]!, end);
        nameEnd = this.#nameEnds[node]!;
      } else if (node !== ROOT) {
        const last = this.#follow(node, nameEnd, end);
        nameEnd += this.#nameEnds[last]! - this.#nameEnds[node]!;
        node = last;
      }
      const start = nameEnd + 1;
      if (start >= end) return node;
      nameEnd = lines.find(SEMICOLON, start, end);
      const knownCount = tree.nodes.count;
      node = tree.child(node, this.#names.frame(lines.bytes, start, nameEnd));
      isNew = node === knownCount;
      if (trail.nodes.length === MAX_TRAIL_LENGTH) continue;
      trail.nodes.push(node);
      trail.offsets.push(nameEnd - lines.start);
    }
  }

  /** Shortens the trail to the part that the current line shares, and returns its last node. */
  #resume(end: number): number {
    const trail = this.#trail;
    const { start } = this.#lines;
    const length = Math.min(end - start, trail.lineLength, (trail.offsets.at(-1) ?? -1) + 1);
    const sharedLength = this.#matchLength(trail.lineStart, start, start + length);
    while (trail.offsets.length > 0 && trail.offsets.at(-1)! >= sharedLength) {
      trail.offsets.pop();
      trail.nodes.pop();
    }
    trail.lineStart = start;
    trail.lineLength = end - start;
    return trail.nodes.at(-1) ?? ROOT;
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
    const { bytes } = this.#lines;
    const nameEnds = this.#nameEnds;
    const earlier = nameEnds[node]! + this.#matchLength(nameEnds[node]!, start, end);
    // A frame matches only if the semicolon after it matches too. The shared bytes contain no line
    // break, so every name that ends among them belongs to the same line.
    const { count } = this.tree.nodes;
    let last = node;
    while (last + 1 < count && nameEnds[last + 1]! < earlier && bytes[nameEnds[last + 1]!] === SEMICOLON)
      last++;
    return last;
  }

  /** Returns how many bytes at the start of `[start, end)` equal those from `earlier` on. */
  #matchLength(earlier: number, start: number, end: number): number {
    const { bytes, view } = this.#lines;
    const distance = start - earlier;
    let at = start;
    while (at + 8 <= end && areEqualWords(view, at, at - distance)) at += 8;
    while (at < end && bytes[at] === bytes[at - distance]) at++;
    return at - start;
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
