import { joinBytes } from "@hearth/runtime";

/**
 * Parts smaller than this are copied into a shared buffer, because giving each part its own array
 * would add about 100 bytes of overhead per part.
 */
const SMALL_PART_BYTES = 1024;
const BLOCK_BYTES = 16 * 1024;
/**
 * Once this much of a body has arrived, we trust its announced size, allocate one buffer for the
 * whole body, and copy each further part straight into that buffer. This needs half as much memory
 * as joining all parts at the end.
 */
const TRUSTED_AFTER_BYTES = 4 << 20;

/**
 * Frees a part of a body, unless it shares its buffer. In a burst, the garbage collector would let
 * hundreds of megabytes of parts pile up, and the allocator rarely returns such small buffers.
 */
export function freePart(part: Uint8Array): void {
  if (part.length === part.buffer.byteLength && part.buffer instanceof ArrayBuffer) part.buffer.transfer(0);
}

/** Collects the parts of a request body. */
export class BodyParts {
  readonly #parts: Uint8Array[] = [];
  #sizeBytes = 0;
  /**
   * The buffer into which small parts are copied. The bytes from `#runStart` to `#blockEnd` have
   * not been added to `#parts` yet.
   */
  #block = new Uint8Array(0);
  #runStart = 0;
  #blockEnd = 0;
  readonly #announcedBytes: number;
  /** The buffer for a large body. The operating system allocates its pages only as they fill. */
  #whole: Uint8Array | undefined;

  /**
   * @param announcedBytes - the expected size of the body. Pass 0 if the size is unknown, or if the
   *   parts must not be freed after they have been copied.
   */
  constructor(announcedBytes = 0) {
    this.#announcedBytes = announcedBytes;
  }

  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  /** Appends a part, which the caller must not use afterwards. */
  add(part: Uint8Array): void {
    const start = this.#sizeBytes;
    this.#sizeBytes += part.length;
    if (start >= TRUSTED_AFTER_BYTES && this.#sizeBytes <= this.#announcedBytes) {
      this.#whole ??= this.#allocateWhole();
      this.#whole.set(part, start);
      this.#parts[0] = this.#whole.subarray(0, this.#sizeBytes);
      freePart(part);
      return;
    }
    if (start === 0 || part.length >= SMALL_PART_BYTES) {
      this.#endRun();
      this.#parts.push(part);
      return;
    }
    if (this.#blockEnd + part.length > this.#block.length) {
      this.#endRun();
      this.#block = new Uint8Array(BLOCK_BYTES);
      this.#runStart = this.#blockEnd = 0;
    }
    this.#block.set(part, this.#blockEnd);
    this.#blockEnd += part.length;
  }

  /** Returns the whole body. Call it only once. */
  async join(): Promise<Uint8Array> {
    this.#endRun();
    if (this.#parts.length === 1) return this.#parts[0]!;
    const whole = await joinBytes(this.#parts, this.#sizeBytes);
    // Otherwise, the parts would double the memory of a body for as long as its request lives.
    this.discard();
    return whole;
  }

  /** Lets go of the parts. No other method may be called afterwards. */
  discard(): void {
    for (const part of this.#parts.splice(0)) if (this.#announcedBytes > 0) freePart(part);
    this.#whole = undefined;
  }

  #allocateWhole(): Uint8Array {
    this.#endRun();
    const whole = Buffer.allocUnsafeSlow(this.#announcedBytes);
    let end = 0;
    for (const part of this.#parts.splice(0)) {
      whole.set(part, end);
      end += part.length;
    }
    return whole;
  }

  #endRun(): void {
    if (this.#runStart < this.#blockEnd)
      this.#parts.push(this.#block.subarray(this.#runStart, this.#blockEnd));
    this.#runStart = this.#blockEnd;
  }
}
