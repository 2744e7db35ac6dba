import { grown } from "@hearth/columns";
/**
 * The minimum and maximum chunk size. Chunks start small, because a partition can hold anywhere
 * from ten blocks to a million. Each new chunk adds a sixteenth to the store's capacity, so that
 * little stays unused in the thousands of partitions that no longer grow.
 */
const MIN_CHUNK_BYTES = 4 * 1024;
const MAX_CHUNK_BYTES = 1024 * 1024;
/** The measured memory of a typed array without its content. */
const ARRAY_BYTES = 200;

/**
 * An append-only store of binary records, numbered from 0.
 *
 * Records are packed into large chunks. Giving each record its own typed array would add more
 * overhead than the size of a typical record, and a single large array would have to be copied
 * every time it grew.
 */
export class RecordStore {
  readonly #chunks: Uint8Array[] = [];
  /** Bytes used in the last chunk. */
  #chunkUsed = 0;
  #chunkBytes = 0;
  #count = 0;
  /**
   * The location of each record, stored as three numbers: the chunk index, and the start and end
   * offsets within that chunk.
   */
  #places = new Uint32Array(3 * 16);

  get count(): number {
    return this.#count;
  }

  get sizeBytes(): number {
    return this.#chunkBytes + ARRAY_BYTES * this.#chunks.length + this.#places.byteLength;
  }

  /** Appends a copy of `record` and returns its record number. */
  append(record: Uint8Array): number {
    const chunk = this.#chunkFor(record.length);
    chunk.set(record, this.#chunkUsed);
    const place = this.#count * 3;
    if (place === this.#places.length) this.#places = grown(this.#places, this.#places.length + 1);
    this.#places[place] = this.#chunks.length - 1;
    this.#places[place + 1] = this.#chunkUsed;
    this.#chunkUsed += record.length;
    this.#places[place + 2] = this.#chunkUsed;
    return this.#count++;
  }

  /** Returns a view of a record without copying it. `number` must be less than `count`. */
  record(number: number): Uint8Array {
    const place = number * 3;
    const chunk = this.#chunks[this.#places[place]!]!;
    return chunk.subarray(this.#places[place + 1], this.#places[place + 2]);
  }

  #chunkFor(sizeBytes: number): Uint8Array {
    const last = this.#chunks.at(-1);
    if (last && this.#chunkUsed + sizeBytes <= last.length) return last;
    const usual = Math.min(MAX_CHUNK_BYTES, Math.max(MIN_CHUNK_BYTES, this.#chunkBytes >>> 4));
    const chunk = new Uint8Array(Math.max(sizeBytes, usual - (usual % sizeBytes)));
    this.#chunkBytes += chunk.length;
    this.#chunks.push(chunk);
    this.#chunkUsed = 0;
    return chunk;
  }
}
