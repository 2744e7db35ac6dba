/**
 * An object store backed by a local folder. A `put` writes and syncs a temporary file, renames the
 * file to its final path, and then syncs the containing folder. A crash therefore leaves either the
 * old or the new version of an object, and never loses an acknowledged write. All operations are
 * asynchronous, and several processes may share the folder.
 */
import { link, open, readdir, rename, rmdir, stat, unlink, writeFile } from "node:fs/promises";
import { hostname } from "node:os";
import { dirname, join, resolve } from "node:path";

import { makeFolders, throwIfAborted, untilAborted, type Clock, type Random } from "@hearth/runtime";

import { checkKey, checkPrefix, STAGING_FOLDER } from "../key.ts";
import {
  type ByteRange,
  checkRange,
  type ListEntry,
  type ListOptions,
  type ObjectContent,
  ObjectExistsError,
  type ObjectInfo,
  type ObjectStore,
  type PutOptions,
  rangeBeyondEnd,
  slicesOf,
} from "../object-store.ts";
import { SEGMENTS_PREFIX } from "../object-keys.ts";
import { expectBucket, expectWritable, makeStaging } from "./bucket-folder.ts";
import { DurableFolders, syncFolder } from "./durable-folders.ts";
import { errnoOf, isMissingPath, objectFailure, readFailure, writeFailure } from "./file-errors.ts";
import { listFolder } from "./list-folder.ts";
import { openReadable, type ReadableFile } from "./readable-file.ts";
import { isAbandoned, stagedFileName } from "./staged-file.ts";

/**
 * The size of the test file that `checkAccess` writes. It is as large as a small segment (an object
 * with new profiles), because a nearly full disk might accept a tiny file and still fail real
 * writes.
 */
const PROBE_BYTES = 64 * 1024;

/**
 * If a read is longer than this many bytes, we check that the range fits within the file before
 * allocating a buffer.
 */
const CHECKED_LENGTH = 1 << 20;

/**
 * How many folder levels `checkAccess` inspects below `segments`. Two levels are enough to reach
 * the long-lived `{shard}/anonymous` folders.
 */
const SEGMENT_FOLDER_DEPTH = 2;

export interface FilesystemObjectStoreDeps {
  readonly clock: Clock;
  readonly random: Random;
}

/**
 * Stores objects as files in a local folder. You must call {@link start} before writing, but an
 * existing bucket can be read right away.
 */
export class FilesystemObjectStore implements ObjectStore, AsyncDisposable {
  readonly #root: string;
  readonly #staging: string;
  readonly #deps: FilesystemObjectStoreDeps;
  readonly #folders: DurableFolders;
  /**
   * The file operations that are still running, including operations that the caller has already
   * aborted.
   */
  readonly #pending = new Set<Promise<unknown>>();

  /**
   * Creates a store whose root folder is `settings.dir`. If the folder does not exist, {@link
   * start} creates it.
   */
  constructor(settings: { dir: string }, deps: FilesystemObjectStoreDeps) {
    this.#root = resolve(settings.dir);
    this.#staging = join(this.#root, STAGING_FOLDER);
    this.#deps = deps;
    this.#folders = new DurableFolders(this.#root);
  }

  /**
   * Creates the root folder and removes temporary files left behind by crashed writers. Call this
   * once, before the first write.
   */
  async start(signal: AbortSignal): Promise<void> {
    throwIfAborted(signal);
    await createRoot(this.#root).catch(throwStartupFailure);
    await makeStaging(this.#root).catch(throwStartupFailure);
    await this.#removeAbandoned(signal).catch(throwStartupFailure);
  }

  /**
   * Waits for all pending file operations to finish, including those whose callers have already
   * aborted.
   */
  async [Symbol.asyncDispose](): Promise<void> {
    while (this.#pending.size > 0) await Promise.allSettled(this.#pending);
  }

  async put(key: string, bytes: ObjectContent, options: PutOptions, signal: AbortSignal): Promise<void> {
    checkKey(key);
    throwIfAborted(signal);
    await this.#run(this.#write(key, bytes, options, signal).catch(this.#explainWrite(key)), signal);
  }

  async get(key: string, signal: AbortSignal): Promise<Uint8Array> {
    return this.#read(key, signal, async (handle) => {
      const { size } = await handle.stat();
      return readExactly(handle, key, { offset: 0, length: size });
    });
  }

  async getRange(key: string, range: ByteRange, signal: AbortSignal): Promise<Uint8Array> {
    checkRange(range);
    return this.#read(key, signal, (handle) => readExactly(handle, key, range));
  }

  async head(key: string, signal: AbortSignal): Promise<ObjectInfo> {
    return this.#read(key, signal, async (handle) => {
      const info = await handle.stat();
      if (!info.isFile()) throw Object.assign(new Error("is a folder"), { code: "EISDIR" });
      return { sizeBytes: info.size, modifiedUnixMs: Math.floor(info.mtimeMs) };
    });
  }

  async delete(key: string, signal: AbortSignal): Promise<void> {
    checkKey(key);
    throwIfAborted(signal);
    await this.#run(this.#remove(key).catch(this.#explainWrite(key)), signal);
  }

  list(prefix: string, options: ListOptions, signal: AbortSignal): AsyncIterable<ListEntry> {
    checkPrefix(prefix);
    const folder = prefix.slice(0, prefix.lastIndexOf("/") + 1);
    return listFolder({ root: this.#root, prefix, options, signal }, folder);
  }

  async checkAccess(signal: AbortSignal): Promise<void> {
    throwIfAborted(signal);
    const probe = async (): Promise<void> => {
      await this.#tryWriting(signal);
      await expectWritable(join(this.#root, SEGMENTS_PREFIX), SEGMENT_FOLDER_DEPTH);
    };
    await this.#run(probe().catch(this.#explainWrite(STAGING_FOLDER)), signal);
  }

  async #tryWriting(signal: AbortSignal): Promise<void> {
    const staged = this.#stagedPath();
    try {
      await this.#stage(staged, new Uint8Array(PROBE_BYTES), signal);
    } finally {
      await unlink(staged).catch(ignoreMissing);
    }
  }

  async #write(key: string, bytes: ObjectContent, options: PutOptions, signal: AbortSignal): Promise<void> {
    const path = join(this.#root, key);
    const staged = this.#stagedPath();
    try {
      await bothDone(this.#stage(staged, bytes, signal), this.#folders.ensure(dirname(path)));
      throwIfAborted(signal);
      await this.#publish(staged, path, key, options);
    } catch (error) {
      await unlink(staged).catch(ignoreMissing);
      await this.#removeIfEmpty(dirname(path)).catch(() => undefined);
      throw error;
    }
    await this.#folders.sync(dirname(path));
  }

  /**
   * Writes a temporary file to the staging folder. If the staging folder has been removed, we
   * recreate it and retry once.
   */
  async #stage(staged: string, bytes: ObjectContent, signal: AbortSignal): Promise<void> {
    try {
      await writeDurably(staged, bytes, signal);
    } catch (error) {
      if (errnoOf(error) !== "ENOENT") throw error;
      await expectBucket(this.#root, error);
      await writeDurably(staged, bytes, signal);
    }
  }

  /**
   * Moves a staged file to its final path. If the move fails because the destination folder has
   * been removed, we recreate the folder and retry once.
   */
  async #publish(staged: string, path: string, key: string, options: PutOptions): Promise<void> {
    const move = options.ifNoneMatch === "*" ? moveIfAbsent : rename;
    try {
      await move(staged, path);
    } catch (error) {
      if (errnoOf(error) === "EEXIST") throw new ObjectExistsError(key);
      if (errnoOf(error) !== "ENOENT") throw error;
      this.#folders.forget(dirname(path));
      await this.#folders.ensure(dirname(path));
      await move(staged, path);
    }
  }

  async #remove(key: string): Promise<void> {
    const path = join(this.#root, key);
    await unlink(path).catch(ignoreMissing);
    await this.#removeIfEmpty(dirname(path));
  }

  async #removeIfEmpty(folder: string): Promise<void> {
    if (folder === this.#root) return;
    this.#folders.forget(folder);
    await rmdir(folder).catch(ignoreNotEmpty);
  }

  async #read<T>(key: string, signal: AbortSignal, use: (handle: ReadableFile) => Promise<T>): Promise<T> {
    checkKey(key);
    throwIfAborted(signal);
    const read = async (): Promise<T> => {
      const handle = await openReadable(join(this.#root, key));
      try {
        return await use(handle);
      } finally {
        await handle.close();
      }
    };
    const readOrExplain = async (): Promise<T> => {
      try {
        return await read();
      } catch (error) {
        if (errnoOf(error) === "ENOENT") await expectBucket(this.#root, error);
        throw (await this.#concernsOnlyObject(key, error))
          ? objectFailure(key, error)
          : readFailure(key, error);
      }
    };
    return this.#run(readOrExplain(), signal);
  }

  /**
   * Returns whether a read error affects only this object, as it would with wrong file permissions
   * or a bad sector. We find out by checking whether a different operation on the bucket succeeds.
   */
  async #concernsOnlyObject(key: string, error: unknown): Promise<boolean> {
    const errno = errnoOf(error);
    const tryOthers = {
      // `stat` needs access to all parent folders but not to the file itself. So if `stat`
      // succeeds, the permission problem is limited to this one file.
      EACCES: () => stat(join(this.#root, key)),
      EPERM: () => stat(join(this.#root, key)),
      EIO: () => this.#tryWriting(new AbortController().signal),
    }[errno ?? ""];
    if (tryOthers === undefined) return false;
    return tryOthers().then(
      () => true,
      () => false,
    );
  }

  #explainWrite(key: string): (error: unknown) => Promise<never> {
    return async (error) => {
      if (errnoOf(error) === "ENOENT") await expectBucket(this.#root, error);
      throw writeFailure(key, error);
    };
  }

  /**
   * Waits for `work`, but rejects as soon as the signal is aborted. Aborted work may keep running
   * in the background, so it stays in `#pending` until it finishes. Closing the store waits for all
   * pending work.
   */
  async #run<T>(work: Promise<T>, signal: AbortSignal): Promise<T> {
    this.#pending.add(work);
    const forget = (): boolean => this.#pending.delete(work);
    work.then(forget, forget);
    return untilAborted(work, signal);
  }

  #stagedPath(): string {
    const suffix = new Uint8Array(10);
    // oxlint-disable-next-line unicorn/no-array-fill-with-reference-type -- not an array's fill
    this.#deps.random.fill(suffix);
    return join(this.#staging, stagedFileName({ host: hostname(), pid: process.pid }, suffix));
  }

  async #removeAbandoned(signal: AbortSignal): Promise<void> {
    const observer = {
      host: hostname(),
      pid: process.pid,
      processStartMs: performance.timeOrigin,
      nowMs: this.#deps.clock.nowMs(),
      isRunning,
    };
    for (const name of await readdir(this.#staging)) {
      throwIfAborted(signal);
      const path = join(this.#staging, name);
      const info = await stat(path).catch(ignoreMissing);
      if (info && isAbandoned(name, info.mtimeMs, observer)) await unlink(path).catch(ignoreMissing);
    }
  }
}

async function createRoot(root: string): Promise<void> {
  const first = await makeFolders(root, 0o750);
  if (first === undefined) return;
  for (let path = root; path !== dirname(first); path = dirname(path)) await syncFolder(dirname(path));
}

async function writeDurably(path: string, bytes: ObjectContent, signal: AbortSignal): Promise<void> {
  const handle = await open(path, "wx", 0o640);
  try {
    await writeFile(handle, "path" in bytes ? slicesOf(bytes) : bytes, { signal });
    await handle.datasync();
  } catch (error) {
    throwIfAborted(signal);
    throw error;
  } finally {
    await handle.close();
  }
}

/**
 * Moves a file without overwriting the target. We use `link` because, unlike `rename`, it fails if
 * the target already exists.
 */
async function moveIfAbsent(from: string, to: string): Promise<void> {
  await link(from, to);
  await unlink(from);
}

async function readExactly(handle: ReadableFile, key: string, range: ByteRange): Promise<Uint8Array> {
  // The length may come from corrupt metadata, so check it before allocating memory.
  if (range.length > CHECKED_LENGTH) await checkEnd(handle, key, range);
  const bytes = new Uint8Array(Buffer.allocUnsafeSlow(range.length).buffer);
  for (let filled = 0; filled < range.length;) {
    const { bytesRead } = await handle.read(bytes, filled, range.length - filled, range.offset + filled);
    if (bytesRead === 0) throw rangeBeyondEnd(key, range);
    filled += bytesRead;
  }
  return bytes;
}

async function checkEnd(handle: ReadableFile, key: string, range: ByteRange): Promise<void> {
  const { size } = await handle.stat();
  if (range.offset + range.length > size) throw rangeBeyondEnd(key, range);
}

/**
 * Waits for both promises to settle before rethrowing any error, so that no work is left running in
 * the background.
 */
async function bothDone(first: Promise<void>, second: Promise<void>): Promise<void> {
  const results = await Promise.allSettled([first, second]);
  for (const result of results) if (result.status === "rejected") throw result.reason;
}

function isRunning(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    return errnoOf(error) !== "ESRCH";
  }
}

/**
 * Rethrows a startup error as a write failure. We skip the usual check for a missing bucket,
 * because ENOENT during startup only means that a folder could not be created.
 */
function throwStartupFailure(error: unknown): never {
  throw writeFailure(STAGING_FOLDER, error);
}

function ignoreMissing(error: unknown): undefined {
  if (!isMissingPath(error)) throw error;
}

/**
 * Ignores an `rmdir` error if it means that the folder is not empty or is already gone. Any other
 * error is rethrown.
 */
function ignoreNotEmpty(error: unknown): void {
  const errno = errnoOf(error);
  if (errno !== "ENOTEMPTY" && errno !== "EEXIST" && !isMissingPath(error)) throw error;
}
