import { grown } from "@hearth/columns";

/** A growable list of unsigned 32-bit integers. */
export class Uint32List {
  #items = new Uint32Array(64);
  #count = 0;

  get count(): number {
    return this.#count;
  }

  append(item: number): void {
    if (this.#count === this.#items.length) this.#items = grown(this.#items, this.#count + 1);
    this.#items[this.#count++] = item;
  }

  at(index: number): number {
    return this.#items[index]!;
  }

  /** Returns the last item. The list must not be empty. */
  last(): number {
    return this.#items[this.#count - 1]!;
  }

  /** Keeps only the first `count` items. */
  truncate(count: number): void {
    this.#count = count;
  }

  /** Returns a view of the items, without copying them. */
  build(): Uint32Array {
    return this.#items.subarray(0, this.#count);
  }

  /** Returns a view that interprets the items as signed integers. */
  buildSigned(): Int32Array {
    return new Int32Array(this.#items.buffer, 0, this.#count);
  }
}
