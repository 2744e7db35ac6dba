import { open, readdir, rename, rm, statfs, type FileHandle } from "node:fs/promises";
import { join } from "node:path";
import { makeFolders } from "@hearth/runtime";

/**
 * A file system directory, with explicit control over when changes become durable. Tests substitute
 * a fake implementation to simulate crashes, torn writes and corruption.
 *
 * If the disk fails, the methods of the directory and of its files throw Node's system errors,
 * which have a `code` such as `ENOSPC`. They are not converted to `DiskError`.
 */
export interface Directory {
  /** Returns the names of the files in the directory, in sorted order. */
  list(): Promise<readonly string[]>;
  /** Opens a file for reading and writing. Returns undefined if it does not exist. */
  open(name: string): Promise<DirectoryFile | undefined>;
  /** Creates an empty file, replacing an existing one. */
  create(name: string): Promise<DirectoryFile>;
  /** Renames a file, overwriting `to` if it already exists. */
  rename(from: string, to: string): Promise<void>;
  /** Removes a file if it exists. */
  remove(name: string): Promise<void>;
  /** Syncs the directory itself, so that file creations, renames and removals survive a crash. */
  sync(): Promise<void>;
  /** Free and total space of the disk that contains the folder. */
  space(): Promise<DiskSpace>;
}

export interface DiskSpace {
  readonly freeBytes: number;
  readonly totalBytes: number;
}

export interface DirectoryFile extends AsyncDisposable {
  sizeBytes(): Promise<number>;
  /**
   * Reads `length` bytes starting at `offset`. Returns fewer bytes if it reaches the end of the
   * file.
   */
  readAt(offset: number, length: number): Promise<Uint8Array>;
  writeAt(offset: number, bytes: Uint8Array): Promise<void>;
  /** Makes all written data durable. */
  sync(): Promise<void>;
}

/**
 * Opens the folder at `path`, creating it if necessary.
 *
 * @throws the system error from `mkdir` if the folder cannot be created.
 */
export async function openDirectory(path: string): Promise<Directory> {
  await makeFolders(path, 0o700);
  return new NodeDirectory(path);
}

class NodeDirectory implements Directory {
  readonly #path: string;

  constructor(path: string) {
    this.#path = path;
  }

  async list(): Promise<readonly string[]> {
    return (await readdir(this.#path)).toSorted();
  }

  async open(name: string): Promise<DirectoryFile | undefined> {
    try {
      return new NodeFile(await open(join(this.#path, name), "r+"));
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === "ENOENT") return undefined;
      throw error;
    }
  }

  async create(name: string): Promise<DirectoryFile> {
    return new NodeFile(await open(join(this.#path, name), "w+", 0o600));
  }

  async rename(from: string, to: string): Promise<void> {
    await rename(join(this.#path, from), join(this.#path, to));
  }

  async remove(name: string): Promise<void> {
    await rm(join(this.#path, name), { force: true });
  }

  async sync(): Promise<void> {
    const handle = await open(this.#path, "r");
    try {
      await handle.sync();
    } finally {
      await handle.close();
    }
  }

  async space(): Promise<DiskSpace> {
    const { bavail, blocks, bsize } = await statfs(this.#path);
    return { freeBytes: bavail * bsize, totalBytes: blocks * bsize };
  }
}

class NodeFile implements DirectoryFile {
  readonly #handle: FileHandle;

  constructor(handle: FileHandle) {
    this.#handle = handle;
  }

  async sizeBytes(): Promise<number> {
    return (await this.#handle.stat()).size;
  }

  async readAt(offset: number, length: number): Promise<Uint8Array> {
    const bytes = new Uint8Array(length);
    let filled = 0;
    while (filled < length) {
      const { bytesRead } = await this.#handle.read(bytes, filled, length - filled, offset + filled);
      if (bytesRead === 0) break;
      filled += bytesRead;
    }
    return bytes.subarray(0, filled);
  }

  async writeAt(offset: number, bytes: Uint8Array): Promise<void> {
    let written = 0;
    while (written < bytes.length) {
      const { bytesWritten } = await this.#handle.write(
        bytes,
        written,
        bytes.length - written,
        offset + written,
      );
      written += bytesWritten;
    }
  }

  async sync(): Promise<void> {
    await this.#handle.datasync();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#handle.close();
  }
}
