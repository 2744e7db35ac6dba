import { ResourceExhaustedError, UnavailableError } from "@hearth/errors";
import type { NodeId, LogPosition } from "@hearth/raft";
import type { Directory, DirectoryFile } from "../disk/directory.ts";
import { isSameSnapshot, type SnapshotChunk, type SnapshotId } from "./snapshot-id.ts";

/**
 * Receives a snapshot in chunks and writes them to a file. Only one snapshot is received at a time,
 * because there can be only one legitimate leader. If a transfer is interrupted, the partial file
 * is kept until the transfer resumes or a newer snapshot replaces it. A snapshot is not used until
 * it is complete and has been verified.
 */

/** The receiver's response to a snapshot chunk. `offset` is the number of bytes received so far. */
export interface SnapshotResponse {
  readonly state: "receiving" | "verifying" | "installed" | "rejected";
  readonly offset: number;
}

export interface SnapshotReceiverDeps {
  /**
   * The snapshot directory. Incoming snapshots are written directly into it, so that a completed
   * file only needs to be renamed.
   */
  readonly directory: Directory;
  /**
   * Called once a snapshot has been fully written to disk. The callback must verify the file and
   * rename it (see `SnapshotStore.receive`).
   *
   * @param fileName - the name of the file in `directory`. If the callback does not rename the
   *   file, the receiver removes it.
   * @param position - the position that the sender has announced for the snapshot.
   * @returns true if this node now has the snapshot or no longer needs it, and false if the
   *   snapshot is corrupt.
   */
  readonly onSnapshot: (
    from: NodeId,
    term: number,
    fileName: string,
    position: LogPosition,
  ) => Promise<boolean>;
}

interface Unfinished {
  readonly id: SnapshotId;
  readonly fileName: string;
  readonly file: DirectoryFile;
  from: NodeId;
  term: number;
  /** Number of bytes written so far. */
  offset: number;
  isVerifying: boolean;
}

interface Finished {
  readonly id: SnapshotId;
  readonly isInstalled: boolean;
}

const PREFIX = "incoming-";
/** Space to keep free for the log and other data on the same disk. */
const RESERVED_BYTES = 512 * 1024 * 1024;
/**
 * The maximum number of pending `receive` calls, each of which may hold a chunk in memory. The
 * limit is only reached if the disk has stalled.
 */
const MAX_WAITING = 4;

export class SnapshotReceiver implements AsyncDisposable {
  readonly #deps: SnapshotReceiverDeps;
  #unfinished: Unfinished | undefined;
  /**
   * The outcome of the last completed transfer. We keep it so that we can respond again if the
   * sender missed our response.
   */
  #finished: Finished | undefined;
  /**
   * Resolves once all queued operations have finished. New operations are chained onto this
   * promise, so that chunks are processed one at a time.
   */
  #last: Promise<unknown> = Promise.resolve();
  #waiting = 0;
  #verifying: Promise<void> | undefined;
  #isClosed = false;

  constructor(deps: SnapshotReceiverDeps) {
    this.#deps = deps;
  }

  /**
   * Removes partial files left behind by previous runs. This must be called before the first chunk
   * arrives.
   */
  async start(): Promise<void> {
    for (const name of await this.#deps.directory.list()) {
      if (name.startsWith(PREFIX)) await this.#deps.directory.remove(name);
    }
  }

  /**
   * Stores a chunk and returns the offset at which the next chunk must start.
   *
   * @throws {ResourceExhaustedError} if there is not enough disk space, or too many chunks are
   *   waiting.
   * @throws {UnavailableError} if another snapshot is being verified, or this node is shutting
   *   down.
   * @throws if a disk operation fails. The partial file is then discarded, and the transfer starts
   *   over.
   */
  async receive(chunk: SnapshotChunk): Promise<SnapshotResponse> {
    if (this.#waiting >= MAX_WAITING)
      throw new ResourceExhaustedError("too many snapshot chunks are waiting");
    this.#waiting++;
    return this.#afterOthers(() => this.#take(chunk)).finally(() => this.#waiting--);
  }

  /**
   * Waits for running operations to finish, then discards any partial file. It is safe to call this
   * more than once.
   */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true;
    await this.#last;
    await this.#verifying;
    await this.#afterOthers(() => this.#discard());
  }

  #afterOthers<T>(work: () => Promise<T>): Promise<T> {
    const result = this.#last.then(work);
    this.#last = result.catch(() => undefined);
    return result;
  }

  async #take(chunk: SnapshotChunk): Promise<SnapshotResponse> {
    if (this.#isClosed) throw new UnavailableError("the metastore is shutting down");
    const finished = this.#finished;
    if (finished && isSameSnapshot(finished.id, chunk.id)) {
      const offset = chunk.id.sizeBytes;
      if (finished.isInstalled) return { state: "installed", offset };
      // This snapshot failed verification. If the chunk's offset is at the end of the file, the
      // sender is polling for the result, so report the failure. Otherwise, let the sender start
      // the transfer again from the beginning.
      if (chunk.offset === offset) return { state: "rejected", offset };
    }
    const current = this.#unfinished;
    if (current && !isSameSnapshot(current.id, chunk.id)) {
      if (!isNewer(chunk, current)) return { state: "rejected", offset: 0 };
      if (current.isVerifying) throw new UnavailableError("another snapshot is being verified");
      await this.#discard();
    }
    return this.#addTo(this.#unfinished ?? (await this.#begin(chunk)), chunk);
  }

  async #addTo(
    unfinished: Unfinished,
    { from, term, offset, bytes }: SnapshotChunk,
  ): Promise<SnapshotResponse> {
    if (term >= unfinished.term) {
      unfinished.from = from;
      unfinished.term = term;
    }
    if (unfinished.isVerifying) return { state: "verifying", offset: unfinished.offset };
    const { sizeBytes } = unfinished.id;
    if (offset === unfinished.offset && bytes.length > 0) await this.#write(unfinished, bytes);
    if (unfinished.offset < sizeBytes) return { state: "receiving", offset: unfinished.offset };
    unfinished.isVerifying = true;
    this.#verifying = this.#verify(unfinished);
    return { state: "verifying", offset: sizeBytes };
  }

  async #begin({ from, term, id }: SnapshotChunk): Promise<Unfinished> {
    const { directory } = this.#deps;
    const { freeBytes } = await directory.space();
    if (id.sizeBytes > freeBytes - RESERVED_BYTES) {
      throw new ResourceExhaustedError(`not enough disk space for a snapshot: size_bytes=${id.sizeBytes}`);
    }
    const fileName = `${PREFIX}${String(id.position.index).padStart(16, "0")}.tmp`;
    const file = await directory.create(fileName);
    this.#unfinished = { id, fileName, file, from, term, offset: 0, isVerifying: false };
    return this.#unfinished;
  }

  async #write(unfinished: Unfinished, bytes: Uint8Array): Promise<void> {
    try {
      await unfinished.file.writeAt(unfinished.offset, bytes);
      unfinished.offset += bytes.length;
      if (unfinished.offset < unfinished.id.sizeBytes) return;
      await unfinished.file.sync();
      await unfinished.file[Symbol.asyncDispose]();
    } catch (error) {
      await this.#discard();
      throw error;
    }
  }

  /**
   * Passes the completed file to `onSnapshot` for verification and records the outcome. If the
   * callback throws, the snapshot is treated as unusable.
   */
  async #verify({ id, from, term, fileName }: Unfinished): Promise<void> {
    const isInstalled = await this.#deps.onSnapshot(from, term, fileName, id.position).catch(() => false);
    await this.#afterOthers(() => {
      this.#finished = { id, isInstalled };
      return this.#discard();
    });
  }

  async #discard(): Promise<void> {
    const unfinished = this.#unfinished;
    this.#unfinished = undefined;
    if (!unfinished) return;
    try {
      await unfinished.file[Symbol.asyncDispose]();
      await this.#deps.directory.remove(unfinished.fileName);
    } catch {
      // The error can be ignored, because leftover files are removed on the next startup.
    }
  }
}

/**
 * Returns whether `chunk` belongs to a snapshot that should replace the one being received. This is
 * the case if the chunk was sent in a later term, or if the terms are equal and its snapshot has
 * the same or a higher index.
 */
function isNewer(chunk: SnapshotChunk, current: Unfinished): boolean {
  if (chunk.term !== current.term) return chunk.term > current.term;
  return chunk.id.position.index >= current.id.position.index;
}
