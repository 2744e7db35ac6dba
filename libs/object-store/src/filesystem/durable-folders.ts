import { closeSync, fsync, open } from "node:fs";
import { mkdir } from "node:fs/promises";
import { dirname } from "node:path";
import { promisify } from "node:util";

import { errnoOf } from "./file-errors.ts";

/**
 * The maximum number of folders that we remember as already durable. Beyond this, the oldest entry
 * is evicted, which only costs an extra fsync if that folder is used again.
 */
const MAX_KNOWN = 4096;

const [openFile, syncFile] = [promisify(open), promisify(fsync)];

/**
 * Creates folders in a way that survives a crash. A directory entry only becomes durable once the
 * containing folder has been fsynced, so creating a folder requires syncing its ancestors up to the
 * root. Concurrent requests to sync the same folder are combined.
 */
export class DurableFolders {
  readonly #root: string;
  /**
   * The folders that have been created or are being created. Each promise resolves once its folder
   * is durable.
   */
  readonly #known = new Map<string, Promise<void>>();
  readonly #running = new Map<string, Promise<void>>();
  /**
   * The queued sync for each folder, which starts once the running sync has finished. New callers
   * cannot rely on the running sync, because it may have started before they created their files.
   */
  readonly #waiting = new Map<string, Promise<void>>();

  /**
   * Manages the folders below `root`, which must be the absolute path of an existing, durable
   * folder.
   */
  constructor(root: string) {
    this.#root = root;
  }

  /**
   * Durably creates a folder and any missing parent folders. `folder` must be inside the root
   * folder.
   */
  ensure(folder: string): Promise<void> {
    if (folder === this.#root) return Promise.resolve();
    const known = this.#known.get(folder);
    if (known) return known;
    const made = this.#create(folder);
    this.#known.set(folder, made);
    if (this.#known.size > MAX_KNOWN) this.#known.delete(this.#known.keys().next().value!);
    made.catch(() => this.#known.delete(folder));
    return made;
  }

  /**
   * Removes a folder and its ancestors from the cache, so that the next `ensure` recreates them.
   * Call this if the folders may have been deleted from disk.
   */
  forget(folder: string): void {
    for (let path = folder; path !== this.#root; path = dirname(path)) this.#known.delete(path);
  }

  /** Syncs the folder to disk, so that all of its current directory entries survive a crash. */
  sync(folder: string): Promise<void> {
    const waiting = this.#waiting.get(folder);
    if (waiting) return waiting;
    const running = this.#running.get(folder);
    if (!running) return this.#startSync(folder);
    const startNext = (): Promise<void> => {
      this.#waiting.delete(folder);
      return this.#startSync(folder);
    };
    const next = running.then(startNext, startNext);
    this.#waiting.set(folder, next);
    return next;
  }

  async #create(folder: string): Promise<void> {
    const parent = dirname(folder);
    await this.ensure(parent);
    try {
      await createFolder(folder);
    } catch (error) {
      if (errnoOf(error) !== "ENOENT" || parent === this.#root) throw error;
      // Someone removed the parent folder after we created it, so recreate it and try again.
      this.forget(parent);
      await this.ensure(parent);
      await createFolder(folder);
    }
    await this.sync(parent);
  }

  #startSync(folder: string): Promise<void> {
    const running = syncFolder(folder).finally(() => this.#running.delete(folder));
    this.#running.set(folder, running);
    return running;
  }
}

/** Syncs a folder, so that its entries survive a crash. */
export async function syncFolder(folder: string): Promise<void> {
  const descriptor = await openFile(folder, "r");
  try {
    await syncFile(descriptor);
  } finally {
    // Closing a folder never waits for the disk, so it is not worth a trip to the thread pool.
    closeSync(descriptor);
  }
}

/**
 * Creates a folder if it does not exist yet. The caller must sync the parent folder either way,
 * because another process may have created the folder but not yet synced the parent.
 */
async function createFolder(folder: string): Promise<void> {
  try {
    await mkdir(folder, { mode: 0o750 });
  } catch (error) {
    if (errnoOf(error) !== "EEXIST") throw error;
  }
}
