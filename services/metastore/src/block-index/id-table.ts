/** Many small maps, so that none of them pauses the thread for long when it grows. */
const MAP_COUNT = 256;

/**
 * Maps millions of block IDs to numbers without storing the IDs, which would take most of the
 * memory. It stores their hashes instead, so the caller must check that the number it gets belongs
 * to the ID that it asked for.
 */
export class IdTable {
  readonly #byHash: (Map<number, number> | undefined)[] = [];
  /** The entries whose hash collided with that of an earlier entry. */
  readonly #byId = new Map<string, number>();

  /** Returns the ID's number. For an ID that is not in the table, it may return that of another. */
  get(id: string): number | undefined {
    const hash = hashOf(id);
    return this.#byId.get(id) ?? this.#mapOf(hash).get(hash);
  }

  /** Adds an ID that is not in the table. */
  add(id: string, number: number): void {
    const hash = hashOf(id);
    const map = this.#mapOf(hash);
    if (map.has(hash)) this.#byId.set(id, number);
    else map.set(hash, number);
  }

  /** Removes an ID that is in the table. */
  delete(id: string): void {
    const hash = hashOf(id);
    if (!this.#byId.delete(id)) this.#mapOf(hash).delete(hash);
  }

  #mapOf(hash: number): Map<number, number> {
    return (this.#byHash[(hash >>> 16) % MAP_COUNT] ??= new Map());
  }
}

/** FNV-1a, as a signed 32-bit number, which a `Map` stores without allocating. */
export function hashOf(id: string): number {
  let hash = 0x811c_9dc5 | 0;
  for (let i = 0; i < id.length; i++) hash = Math.imul(hash ^ id.charCodeAt(i), 0x0100_0193);
  return hash;
}
