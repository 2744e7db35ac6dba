import type { Memory } from "@hearth/columns";
import { ResourceExhaustedError } from "@hearth/errors";

/** Work is counted in steps. Real files take less than one step for each byte that is read. */
const STEPS_PER_BYTE = 16;
const FREE_STEPS = 1 << 20;

/**
 * Bounds the memory and the work for indexing one file. Used memory never returns to the budget,
 * because nobody knows when the garbage collector will free it.
 */
export class Budget implements Memory {
  readonly #limitBytes: number;
  #usedBytes = 0;
  #inputBytes = 0;
  #stepsLeft = FREE_STEPS;

  constructor(limitBytes: number) {
    this.#limitBytes = limitBytes;
  }

  get freeBytes(): number {
    return this.#limitBytes - this.#usedBytes;
  }

  /** The size of the parts of the file that have been read. */
  get inputBytes(): number {
    return this.#inputBytes;
  }

  /** @throws {ResourceExhaustedError} if there is not enough memory left. */
  check(sizeBytes: number): void {
    if (sizeBytes <= this.freeBytes) return;
    const limitMib = Math.ceil(this.#limitBytes / 2 ** 20);
    throw new ResourceExhaustedError(`indexing needs more than ${limitMib} MiB of memory`);
  }

  take(sizeBytes: number): void {
    this.check(sizeBytes);
    this.#usedBytes += sizeBytes;
  }

  /** Takes the memory for a part of the file, and allows the work of reading it. */
  takeInput(sizeBytes: number): void {
    this.take(sizeBytes);
    this.#inputBytes += sizeBytes;
    this.#stepsLeft += sizeBytes * STEPS_PER_BYTE;
  }

  /** Counts work on data that a crafted file could refer to any number of times. */
  step(count: number): void {
    this.#stepsLeft -= count;
    if (this.#stepsLeft < 0) throw new ResourceExhaustedError("the file refers to the same data too often");
  }

  uint8(length: number): Uint8Array<ArrayBuffer> {
    this.take(length);
    return new Uint8Array(length);
  }

  uint32(length: number): Uint32Array<ArrayBuffer> {
    this.take(4 * length);
    return new Uint32Array(length);
  }

  int32(length: number): Int32Array<ArrayBuffer> {
    this.take(4 * length);
    return new Int32Array(length);
  }

  float64(length: number): Float64Array<ArrayBuffer> {
    this.take(8 * length);
    return new Float64Array(length);
  }
}
