import { joinBytes } from "@hearth/runtime";

/**
 * Parts smaller than this are copied into a shared buffer, because giving each part its own array
 * would add about 100 bytes of overhead per part.
 */
const SMALL_PART_BYTES = 1024;
const BLOCK_BYTES = 16 * 1024;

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

  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  add(part: Uint8Array): void {
    const isFirst = this.#sizeBytes === 0;
    this.#sizeBytes += part.length;
    if (isFirst || part.length >= SMALL_PART_BYTES) {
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

  /** Returns the whole body. */
  async join(): Promise<Uint8Array> {
    this.#endRun();
    return this.#parts.length === 1 ? this.#parts[0]! : joinBytes(this.#parts, this.#sizeBytes);
  }

  #endRun(): void {
    if (this.#runStart < this.#blockEnd)
      this.#parts.push(this.#block.subarray(this.#runStart, this.#blockEnd));
    this.#runStart = this.#blockEnd;
  }
}
