/** Receives the bytes of a block in consecutive chunks, for example to write them to a file. */
export interface ByteSink {
  /**
   * Appends bytes. The caller does not change them afterwards, so the sink may keep a reference.
   *
   * @throws any error from storing the bytes. The block is then unusable.
   */
  write(bytes: Uint8Array): void;
}

/** Keeps the parts of a block in memory, until `build` joins them. */
export class MemoryPartSink implements ByteSink {
  readonly #chunks: Uint8Array[] = [];
  #sizeBytes = 0;

  write(bytes: Uint8Array): void {
    this.#chunks.push(bytes);
    this.#sizeBytes += bytes.length;
  }

  /** Returns a copy of everything written so far. */
  build(): Uint8Array<ArrayBuffer> {
    const whole = new Uint8Array(this.#sizeBytes);
    let at = 0;
    for (const chunk of this.#chunks) {
      whole.set(chunk, at);
      at += chunk.length;
    }
    return whole;
  }
}
