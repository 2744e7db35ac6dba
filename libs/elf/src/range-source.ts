/** A file that is read piece by piece. */
export interface RangeSource {
  readonly sizeBytes: number;
  /** Reads a range that lies within the file. The caller does not modify the result. */
  read(offset: number, length: number): Promise<Buffer>;
}

export function sourceOf(bytes: Buffer): RangeSource {
  return { sizeBytes: bytes.length, read: async (offset, length) => bytes.subarray(offset, offset + length) };
}
