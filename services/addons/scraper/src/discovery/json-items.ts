/*
 * Whoever can create a pod decides how large its JSON is, and so how large a page of pods is. We
 * therefore cut responses into their items as they arrive, and parse only those that are small.
 */

/** An object that was cut out of a response. */
export interface JsonItem {
  /** The object's JSON, or only its start if it is too large. */
  readonly text: string;
  readonly isWhole: boolean;
}

/** Items are parsed on the main thread, where the time depends mostly on the number of values. */
export const MAX_ITEM_BYTES = 3 * 2 ** 20;
export const MAX_ITEM_VALUES = 50_000;
const START_BYTES = 4096;

const NEWLINE = 0x0a;
const [QUOTE, BACKSLASH, COMMA, OPEN_OBJECT, CLOSE_OBJECT, OPEN_LIST, CLOSE_LIST] = Buffer.from('"\\,{}[]');

/** Cuts the objects at one depth out of a stream of JSON, with bounded memory. */
export class JsonItems {
  readonly #itemDepth: number;
  readonly #rest = new Text();
  #item: Text | undefined;
  #depth = 0;
  #isInString = false;
  #isEscaped = false;

  /** @param itemDepth - how many objects and lists surround an item. With 0, items are lines. */
  constructor(itemDepth: number) {
    this.#itemDepth = itemDepth;
  }

  /** The JSON around the items, with `0` in the place of each item. */
  get rest(): string {
    return this.#rest.finish().text;
  }

  /** Yields the items that end in this chunk. */
  *add(chunk: Uint8Array): Generator<JsonItem> {
    for (let start = 0; start < chunk.length;) {
      const item = this.#item;
      const end = this.#scan(chunk, start, item ?? this.#rest);
      if (item || this.#itemDepth > 0)
        (item ?? this.#rest).add(chunk.subarray(start, end < 0 ? undefined : end));
      if (end < 0) return;
      start = end;
      this.#item = item ? undefined : new Text();
      if (item) yield item.finish();
      else if (this.#itemDepth > 0) this.#rest.add(Buffer.from("0"));
    }
  }

  /** Returns the position at which an item starts or ends, or -1 if the chunk has none. */
  #scan(chunk: Uint8Array, start: number, text: Text): number {
    const isInItem = text !== this.#rest;
    for (let at = start; at < chunk.length; at++) {
      const byte = chunk[at];
      if (byte === NEWLINE && this.#itemDepth === 0) {
        // A broken line must not spoil the next one.
        [this.#depth, this.#isInString, this.#isEscaped] = [0, false, false];
        if (isInItem) return at;
      } else if (this.#isEscaped) this.#isEscaped = false;
      else if (byte === QUOTE) this.#isInString = !this.#isInString;
      else if (this.#isInString) this.#isEscaped = byte === BACKSLASH;
      else if (byte === COMMA) text.valueCount++;
      else if (byte === OPEN_OBJECT || byte === OPEN_LIST) {
        if (!isInItem && byte === OPEN_OBJECT && this.#depth === this.#itemDepth) return at;
        this.#depth++;
        text.valueCount++;
      } else if (byte === CLOSE_OBJECT || byte === CLOSE_LIST) {
        if (--this.#depth === this.#itemDepth && isInItem) return at + 1;
      }
    }
    return -1;
  }
}

class Text {
  valueCount = 0;
  readonly #parts: Uint8Array[] = [];
  #sizeBytes = 0;

  add(bytes: Uint8Array): void {
    // Copy, because even one byte keeps a whole buffer of the socket alive.
    if (bytes.length > 0 && this.#sizeBytes <= MAX_ITEM_BYTES) this.#parts.push(Buffer.from(bytes));
    this.#sizeBytes += bytes.length;
  }

  finish(): JsonItem {
    const isWhole = this.#sizeBytes <= MAX_ITEM_BYTES && this.valueCount <= MAX_ITEM_VALUES;
    return { text: Buffer.concat(this.#parts, isWhole ? undefined : START_BYTES).toString(), isWhole };
  }
}
