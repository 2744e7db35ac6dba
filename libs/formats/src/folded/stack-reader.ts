import { grown } from "@hearth/arena";
import { CallTree, ROOT } from "../call-tree.ts";
import { FrameNames } from "../reading/frame-names.ts";
import { SEMICOLON, type Lines } from "../reading/text.ts";

/**
 * Adds stacks of the form `root;caller;leaf` to a call tree. Consecutive stacks usually start with
 * the same frames, which are compared as bytes instead of being looked up again.
 */
export class StackReader {
  readonly tree = new CallTree();
  readonly #names = new FrameNames(this.tree);
  readonly #lines: Lines;
  #previousStart = 0;
  #previousLength = 0;
  #previousDepth = 0;
  /** For each depth of the previous stack: its node, and the offset of the next frame. */
  #nodes = Uint32Array.of(ROOT);
  #offsets = Uint32Array.of(0);

  constructor(lines: Lines) {
    this.#lines = lines;
  }

  /** Returns the node for the current line up to `end`. A trailing semicolon adds no frame. */
  read(end: number): number {
    const lines = this.#lines;
    const { bytes, start } = lines;
    const sharedLength = this.#sharedLength(start, end);
    let depth = this.#previousDepth;
    while (this.#offsets[depth]! > sharedLength) depth--;
    let node = this.#nodes[depth]!;
    for (let at = start + this.#offsets[depth]!; at < end;) {
      const frameEnd = lines.find(SEMICOLON, at, end);
      node = this.tree.child(node, this.#names.frame(bytes, at, frameEnd));
      at = frameEnd + 1;
      if (++depth === this.#nodes.length) {
        this.#nodes = grown(this.#nodes, depth + 1);
        this.#offsets = grown(this.#offsets, depth + 1);
      }
      this.#nodes[depth] = node;
      this.#offsets[depth] = at - start;
    }
    this.#previousStart = start;
    this.#previousLength = end - start;
    this.#previousDepth = depth;
    return node;
  }

  #sharedLength(start: number, end: number): number {
    const { bytes, view } = this.#lines;
    const previous = this.#previousStart;
    const limit = Math.min(end - start, this.#previousLength);
    let length = 0;
    while (
      length + 4 <= limit &&
      view.getInt32(start + length, true) === view.getInt32(previous + length, true)
    )
      length += 4;
    while (length < limit && bytes[start + length] === bytes[previous + length]) length++;
    return length;
  }
}
