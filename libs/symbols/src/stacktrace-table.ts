import { grown, type Memory } from "@hearth/columns";
import type { StacktraceColumns } from "./columns.ts";
import { PrefixTree } from "./prefix-tree.ts";

/** A deduplicated table of stack traces, each a (parent, location) pair. Entry 0 is the root. */
export class StacktraceTable {
  readonly #memory: Memory;
  readonly #tree: PrefixTree;
  /**
   * A cache that lets us skip most hash lookups. For each location, it holds the ID of the most
   * recent stack trace that had this location as its leaf, or 0 if there is none yet. We have a
   * cache hit if that stack trace also has the parent that we are looking for. Hits are common,
   * because most locations occur in only a few stack traces.
   */
  #latest: Uint32Array;

  constructor(memory: Memory) {
    this.#memory = memory;
    this.#tree = new PrefixTree(64, memory);
    this.#latest = memory.uint32(64);
  }

  get count(): number {
    return this.#tree.count;
  }

  /**
   * Adds the source stack traces flagged in `wanted` to this table, unless they are already
   * present.
   *
   * @param wanted - one flag per source stack trace, set to 1 if it should be added. The ancestors
   *   of a flagged stack trace must be flagged too.
   * @param locations - maps each source location to its index in the target.
   * @param locationCount - the number of locations in the target.
   * @param numbers - receives each stack trace's index in this table. The caller must have filled
   *   in the entry for the root.
   */
  internAll(
    { parent, location }: StacktraceColumns,
    wanted: Uint8Array,
    { locations, locationCount }: { locations: Uint32Array; locationCount: number },
    numbers: Uint32Array,
  ): void {
    const tree = this.#tree;
    const latest = (this.#latest = grown(this.#latest, locationCount, this.#memory));
    let parents = tree.parent;
    for (let i = 1; i < wanted.length; i++) {
      if (wanted[i] === 0) continue;
      const parentHere = numbers[parent[i]!]!;
      const locationHere = locations[location[i]!]!;
      let id = latest[locationHere]!;
      if (id === 0 || parents[id] !== parentHere) {
        id = tree.child(parentHere, locationHere);
        parents = tree.parent;
        latest[locationHere] = id;
      }
      numbers[i] = id;
    }
  }

  /** Returns the columns without copying them. They are valid until the next entry is added. */
  view(): StacktraceColumns {
    const count = this.#tree.count;
    return { parent: this.#tree.parent.subarray(0, count), location: this.#tree.frame.subarray(0, count) };
  }
}
