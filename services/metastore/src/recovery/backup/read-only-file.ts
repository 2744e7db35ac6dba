import type { DirectoryFile } from "@hearth/raft-node";

/** The read-only subset of the file interface. */
export interface ReadableFile extends AsyncDisposable {
  sizeBytes(): Promise<number>;
  /**
   * Reads the bytes in `[offset, offset + length)`. Returns fewer bytes if the range extends past
   * the end of the file.
   */
  readAt(offset: number, length: number): Promise<Uint8Array>;
}

/**
 * Adapts a readable source to the full file interface. Any attempt to write or sync the returned
 * file fails.
 */
export function readOnlyFile(file: ReadableFile): DirectoryFile {
  const refuse = (): Promise<never> => Promise.reject(new Error("the file is read-only"));
  return {
    sizeBytes: () => file.sizeBytes(),
    readAt: (offset, length) => file.readAt(offset, length),
    writeAt: refuse,
    sync: refuse,
    [Symbol.asyncDispose]: () => file[Symbol.asyncDispose](),
  };
}

/** Wraps an in-memory buffer as a read-only file. */
export function fileOfBytes(bytes: Uint8Array): DirectoryFile {
  return readOnlyFile({
    sizeBytes: async () => bytes.length,
    readAt: async (offset, length) => bytes.subarray(offset, offset + length),
    async [Symbol.asyncDispose]() {},
  });
}
