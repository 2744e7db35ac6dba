import { grown, heap, type Memory } from "@hearth/columns";
import type { StringColumn } from "./columns.ts";
import { equalViews, hashView } from "./hash.ts";
import { copyString, pickStrings, viewOf } from "./strings.ts";
import { doubledSlots, placeSlot } from "./slot-table.ts";

const encoder = new TextEncoder();
/** A buffer for a short string, so that `internString` does not allocate an array for each. */
const encoded = new Uint8Array(1024);

/**
 * Assigns a sequential ID to each distinct byte string. ID 0 is the empty string. The interner
 * works directly on bytes and never creates JavaScript strings.
 */
export class StringInterner {
  readonly #memory: Memory;
  #bytes: Uint8Array;
  #view: DataView;
  /**
   * The most recent input array and a `DataView` of it. We cache the view because consecutive
   * strings usually come from the same array.
   */
  #source: Uint8Array;
  #sourceView: DataView;
  #offsets: Uint32Array;
  /**
   * The hash table, which has the same layout as a `SlotTable`. This class implements its own
   * optimized lookup, because strings are looked up more often than any other kind of symbol.
   */
  #slots: Int32Array;
  #count = 0;

  constructor(memory: Memory = heap, expectedCount = 0) {
    let capacity = 64;
    while (capacity <= expectedCount) capacity *= 2;
    this.#memory = memory;
    this.#bytes = memory.uint8(capacity * 16);
    this.#view = viewOf(this.#bytes);
    this.#source = this.#bytes;
    this.#sourceView = this.#view;
    this.#offsets = memory.uint32(capacity);
    this.#slots = memory.int32(capacity * 4);
    this.intern(this.#bytes, 0, 0);
  }

  get count(): number {
    return this.#count;
  }

  /** The total size of all interned strings, in bytes. */
  get sizeBytes(): number {
    return this.#offsets[this.#count]!;
  }

  /** Returns the ID of the string `bytes[start, end)`, adding the string first if it is new. */
  intern(bytes: Uint8Array, start: number, end: number): number {
    if (bytes !== this.#source) this.#setSource(bytes);
    const hash = hashView(this.#sourceView, start, end);
    const found = this.#find(hash, start, end);
    return found >= 0 ? found : this.#add(hash, start, end);
  }

  /**
   * Like {@link intern}, but first tries the ID `guess`. That spares the hash table, whose slots are
   * rarely in the processor's cache.
   */
  internWithGuess(bytes: Uint8Array, start: number, end: number, guess: number): number {
    if (bytes !== this.#source) this.#setSource(bytes);
    return guess < this.#count && this.#equals(guess, start, end) ? guess : this.intern(bytes, start, end);
  }

  /**
   * Looks up many strings at once, without adding any.
   *
   * @param wanted - one flag per source string, set to 1 if the string should be looked up.
   * @param numbers - the output. If source string `i` is found, `numbers[i]` is set to its ID in
   *   this interner.
   */
  findAll({ bytes, offsets }: StringColumn, wanted: Uint8Array, numbers: Uint32Array): void {
    if (bytes !== this.#source) this.#setSource(bytes);
    const view = this.#sourceView;
    for (let i = 1; i < wanted.length; i++) {
      if (wanted[i] === 0) continue;
      const start = offsets[i]!;
      const end = offsets[i + 1]!;
      const found = this.#find(hashView(view, start, end), start, end);
      if (found >= 0) numbers[i] = found;
    }
  }

  internString(text: string): number {
    const { read, written } = encoder.encodeInto(text, encoded);
    if (read === text.length) return this.intern(encoded, 0, written);
    const bytes = encoder.encode(text);
    return this.intern(bytes, 0, bytes.length);
  }

  /** Returns a copy of all strings. */
  build(): StringColumn {
    return {
      bytes: this.#bytes.slice(0, this.sizeBytes),
      offsets: this.#offsets.slice(0, this.#count + 1),
    };
  }

  /** Returns all strings without copying them. They are valid until the next string is added. */
  view(): StringColumn {
    return {
      bytes: this.#bytes.subarray(0, this.sizeBytes),
      offsets: this.#offsets.subarray(0, this.#count + 1),
    };
  }

  /** Copies the strings with the `chosen` IDs into a new column, in the order given. */
  pick(chosen: readonly number[]): StringColumn {
    return pickStrings(this.view(), chosen);
  }

  #setSource(bytes: Uint8Array): void {
    this.#source = bytes;
    this.#sourceView = viewOf(bytes);
  }

  #find(hash: number, start: number, end: number): number {
    const slots = this.#slots;
    const mask = slots.length - 1;
    for (let at = (hash << 1) & mask; ; at = (at + 2) & mask) {
      const entry = slots[at + 1]!;
      if (entry === 0) return -1;
      if (slots[at] === hash && this.#equals(entry - 1, start, end)) return entry - 1;
    }
  }

  #equals(id: number, start: number, end: number): boolean {
    const from = this.#offsets[id]!;
    const length = end - start;
    if (this.#offsets[id + 1]! - from !== length) return false;
    return equalViews(this.#view, from, this.#sourceView, start, length);
  }

  #add(hash: number, start: number, end: number): number {
    const id = this.#count++;
    const from = this.#offsets[id]!;
    const to = from + end - start;
    if (to > this.#bytes.length) this.#growBytes(to);
    if (id + 2 > this.#offsets.length) this.#offsets = grown(this.#offsets, id + 2, this.#memory);
    copyString(this.#sourceView, start, this.#view, from, end - start);
    this.#offsets[id + 1] = to;
    if (this.#count * 4 > this.#slots.length) this.#slots = doubledSlots(this.#slots, this.#memory);
    placeSlot(this.#slots, hash, id + 1);
    return id;
  }

  #growBytes(capacity: number): void {
    this.#bytes = grown(this.#bytes, capacity, this.#memory);
    this.#view = viewOf(this.#bytes);
  }
}
