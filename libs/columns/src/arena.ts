/**
 * Reusable memory for short-lived typed arrays.
 *
 * Decoding a profile allocates about fifty arrays that become garbage a millisecond later. Node.js
 * stores their contents outside the JavaScript heap, where the garbage collector tracks only the
 * total size. Each time the total reaches a threshold, the collector marks the entire heap, which
 * can happen fifty times a second in a busy thread. An arena avoids this cost by packing a task's
 * arrays into a few large buffers and reusing the buffers for the next task.
 */

/** An allocator of zero-initialized typed arrays. */
export interface Memory {
  uint8(length: number): Uint8Array<ArrayBuffer>;
  uint32(length: number): Uint32Array<ArrayBuffer>;
  int32(length: number): Int32Array<ArrayBuffer>;
  float64(length: number): Float64Array<ArrayBuffer>;
}

/** Allocates ordinary arrays, which the garbage collector frees. */
export const heap: Memory = {
  uint8: (length) => new Uint8Array(length),
  uint32: (length) => new Uint32Array(length),
  int32: (length) => new Int32Array(length),
  float64: (length) => new Float64Array(length),
};

/** A buffer from which arrays are allocated sequentially. */
interface Chunk {
  readonly buffer: ArrayBuffer;
  /** A view of the whole buffer. */
  readonly bytes: Uint8Array;
  /** Number of bytes in use. */
  used: number;
  /**
   * The high-water mark of `used`. Bytes below this offset may hold old data and must be zeroed
   * before they are reused. `used <= dirty` holds except during an allocation.
   */
  dirty: number;
}

export interface ArenaSettings {
  /** The size of each buffer, 1 MiB by default. A larger array gets a buffer of its own. */
  readonly chunkBytes?: number;
  /** The total size of the buffers that are kept for reuse after a reset, 8 MiB by default. */
  readonly keptBytes?: number;
}

/**
 * An allocator whose arrays are all released at once.
 *
 * @remarks Do not use an array after {@link Arena.reset}, because the next task will overwrite its
 *   contents. Any results must be copied out of the arena before it is reset. Never use an arena
 *   for data that outlives the task or is transferred to another thread.
 */
export class Arena implements Memory, Disposable {
  readonly #chunkBytes: number;
  readonly #keptBytes: number;
  #chunks: Chunk[] = [];
  /** Index of the chunk that is being filled. Earlier chunks are full. */
  #current = 0;

  constructor({ chunkBytes = 1 << 20, keptBytes = 8 << 20 }: ArenaSettings = {}) {
    this.#chunkBytes = chunkBytes;
    this.#keptBytes = keptBytes;
  }

  /** The total size of the arena's buffers, including unused space. */
  get sizeBytes(): number {
    return this.#chunks.reduce((sum, { buffer }) => sum + buffer.byteLength, 0);
  }

  uint8(length: number): Uint8Array<ArrayBuffer> {
    const chunk = this.#reserve(length);
    return new Uint8Array(chunk.buffer, this.#take(chunk, length), length);
  }

  uint32(length: number): Uint32Array<ArrayBuffer> {
    const chunk = this.#reserve(length * 4);
    return new Uint32Array(chunk.buffer, this.#take(chunk, length * 4), length);
  }

  int32(length: number): Int32Array<ArrayBuffer> {
    const chunk = this.#reserve(length * 4);
    return new Int32Array(chunk.buffer, this.#take(chunk, length * 4), length);
  }

  float64(length: number): Float64Array<ArrayBuffer> {
    const chunk = this.#reserve(length * 8);
    return new Float64Array(chunk.buffer, this.#take(chunk, length * 8), length);
  }

  /** Releases all arrays allocated from this arena. They must not be used after this call. */
  reset(): void {
    let keptBytes = 0;
    this.#chunks = this.#chunks.filter(({ buffer }) => (keptBytes += buffer.byteLength) <= this.#keptBytes);
    for (const chunk of this.#chunks) chunk.used = 0;
    this.#current = 0;
  }

  /** Frees the buffers at once, instead of at the next garbage collection. */
  [Symbol.dispose](): void {
    for (const { buffer } of this.#chunks.splice(0)) buffer.transfer(0);
    this.#current = 0;
  }

  /** Returns a chunk with at least `sizeBytes` free, allocating one if necessary. */
  #reserve(sizeBytes: number): Chunk {
    for (; this.#current < this.#chunks.length; this.#current++) {
      const chunk = this.#chunks[this.#current]!;
      if (chunk.used + sizeBytes <= chunk.buffer.byteLength) return chunk;
    }
    const buffer = new ArrayBuffer(Math.max(this.#chunkBytes, align8(sizeBytes)));
    const chunk = { buffer, bytes: new Uint8Array(buffer), used: 0, dirty: 0 };
    this.#chunks.push(chunk);
    return chunk;
  }

  /** Allocates a zeroed region in a chunk and returns the offset of the region. */
  #take(chunk: Chunk, sizeBytes: number): number {
    const start = chunk.used;
    const end = start + align8(sizeBytes);
    if (start < chunk.dirty) chunk.bytes.fill(0, start, Math.min(end, chunk.dirty));
    chunk.used = end;
    if (end > chunk.dirty) chunk.dirty = end;
    return start;
  }
}

function align8(size: number): number {
  return Math.ceil(size / 8) * 8;
}
