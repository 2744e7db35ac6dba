import { grown, picked } from "@hearth/columns";
import type { CallTree } from "../call-table.ts";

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
