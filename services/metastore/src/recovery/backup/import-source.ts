import { constants } from "node:fs";
import { open, readdir, type FileHandle } from "node:fs/promises";
import { join } from "node:path";
import { FailedPreconditionError } from "@hearth/errors";
import { parseMetastoreSnapshotKey, type ObjectStore } from "@hearth/object-store";
import type { DirectoryFile } from "@hearth/raft-node";
import { chooseSnapshotFile } from "./choose-snapshot-file.ts";
import { fileOfBytes, readOnlyFile } from "./read-only-file.ts";

/**
 * A location from which a snapshot can be imported. The source does not verify the snapshot's
 * contents.
 */
export interface ImportSource {
  /** The name that identifies this source in log and error messages. */
  readonly name: string;
  /**
   * Opens the snapshot for reading.
   *
   * @throws {DomainError} if the source has no snapshot.
   */
  open(signal: AbortSignal): Promise<DirectoryFile>;
}

/**
 * Returns a source that reads the newest snapshot in a directory, as chosen by {@link
 * chooseSnapshotFile}. Symbolic links are not followed.
 */
export function folderSource(path: string): ImportSource {
  return {
    name: path,
    async open() {
      const entries = await readdir(path, { withFileTypes: true }).catch((error: unknown) => {
        throw new FailedPreconditionError("the folder cannot be read", { cause: error });
      });
      const name = chooseSnapshotFile(
        entries.map((entry) => ({ name: entry.name, isPlainFile: entry.isFile() })),
      );
      return openPlainFile(join(path, name), name);
    },
  };
}

/** Returns a source that reads the snapshot backup stored under `key` in the bucket. */
export function bucketSource(objectStore: Pick<ObjectStore, "get">, key: string): ImportSource {
  return {
    name: key,
    async open(signal) {
      if (!parseMetastoreSnapshotKey(key))
        throw new FailedPreconditionError("not the key of a snapshot copy");
      return fileOfBytes(await objectStore.get(key, signal));
    },
  };
}

/**
 * Opens a regular file for reading. We check the file type again here, because the file may have
 * been replaced with a link since the directory was listed.
 */
async function openPlainFile(path: string, name: string): Promise<DirectoryFile> {
  const flags = constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK;
  const handle = await open(path, flags).catch((error: unknown) => {
    throw new FailedPreconditionError(`the file cannot be opened: ${name}`, { cause: error });
  });
  if (!(await handle.stat()).isFile()) {
    await handle.close();
    throw new FailedPreconditionError(`not a plain file: ${name}`);
  }
  return readOnlyFile({
    sizeBytes: async () => (await handle.stat()).size,
    readAt: (offset, length) => readFully(handle, offset, length),
    [Symbol.asyncDispose]: () => handle.close(),
  });
}

async function readFully(handle: FileHandle, offset: number, length: number): Promise<Uint8Array> {
  const bytes = new Uint8Array(length);
  let filled = 0;
  while (filled < length) {
    const { bytesRead } = await handle.read(bytes, filled, length - filled, offset + filled);
    if (bytesRead === 0) break;
    filled += bytesRead;
  }
  return bytes.subarray(0, filled);
}
