import { closeSync, fstat, openSync, read, type Stats } from "node:fs";
import { open } from "node:fs/promises";
import { promisify } from "node:util";
import { isMainThread } from "node:worker_threads";

/** The part of a `FileHandle` that reads. */
export interface ReadableFile {
  read(into: Uint8Array, offset: number, length: number, position: number): Promise<{ bytesRead: number }>;
  stat(): Promise<Stats>;
  close(): Promise<void>;
}

const [readAt, statOf] = [promisify(read), promisify(fstat)];

/**
 * Opens a file for reading. When a worker thread is ended, Node closes the files that it knows the
 * thread to have. It misses one that is still being opened in the background, so worker threads
 * open their files synchronously.
 */
export async function openReadable(path: string): Promise<ReadableFile> {
  if (isMainThread) return await open(path, "r");
  const descriptor = openSync(path, "r");
  return {
    read: (into, offset, length, position) => readAt(descriptor, into, offset, length, position),
    stat: () => statOf(descriptor),
    close: async () => closeSync(descriptor),
  };
}
