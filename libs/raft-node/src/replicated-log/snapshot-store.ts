import { DataLossError } from "@hearth/errors";
import type { Clock } from "@hearth/runtime";
import type { Directory, DirectoryFile } from "../disk/directory.ts";
import type { LogPosition } from "@hearth/raft";
import { readSnapshot, readSnapshotHeader, writeSnapshot, type SnapshotHeader } from "./snapshot-file.ts";

const NAME_PATTERN = /^snapshot-([0-9]{16})\.bin$/;
const TEMPORARY_SUFFIX = ".tmp";

/** The size of the SHA-256 digest at the end of each snapshot file. */
const DIGEST_BYTES = 32;

/** An open snapshot file whose contents have not been verified. */
export interface SnapshotSource extends AsyncDisposable {
  readonly header: SnapshotHeader;
  readonly sizeBytes: number;
  /** The SHA-256 from the footer, computed over everything before the footer. */
  readonly digest: Uint8Array;
  /**
   * Reads the bytes in `[offset, offset + length)`. Returns fewer bytes if the range extends past
   * the end of the file.
   */
  readAt(offset: number, length: number): Promise<Uint8Array>;
}

/**
 * Manages a directory of snapshots. Each snapshot is a single file, named after the index of the
 * last log entry it includes. All methods pass on the system errors of the {@link Directory}.
 */
export class SnapshotStore {
  readonly #directory: Directory;
  readonly #clock: Clock;

  constructor(deps: { directory: Directory; clock: Clock }) {
    this.#directory = deps.directory;
    this.#clock = deps.clock;
  }

  /**
   * Returns the log indexes of all snapshot files, newest first. It does not check whether the
   * files are intact.
   */
  async indexes(): Promise<number[]> {
    const indexes: number[] = [];
    for (const name of await this.#directory.list()) {
      const match = NAME_PATTERN.exec(name);
      if (match) indexes.push(Number(match[1]));
    }
    return indexes.toSorted((a, b) => b - a);
  }

  /**
   * Reads and verifies a snapshot; see {@link readSnapshot}.
   *
   * @throws {DataLossError} if the snapshot is corrupt or missing.
   */
  async read(index: number, onFrame: (frame: Uint8Array) => void): Promise<SnapshotHeader> {
    const header = await this.#readFile(fileName(index), onFrame);
    if (header.position.index !== index) throw new DataLossError("the snapshot does not match its file name");
    return header;
  }

  /**
   * Writes a snapshot to a temporary file, syncs and renames the file, and reads it back to verify
   * it. If any step fails, the file is removed. Other snapshots are not affected.
   *
   * @param bytesPerSecond - the maximum write rate. The limit keeps the snapshot from slowing down
   *   log writes on the same disk.
   * @returns the size of the file in bytes.
   * @throws {DataLossError} if the file is corrupt when it is read back.
   * @throws the abort reason if `signal` is aborted while the frames are being written.
   */
  async write(
    header: SnapshotHeader,
    frames: Iterable<Uint8Array>,
    bytesPerSecond: number,
    signal: AbortSignal,
  ): Promise<number> {
    const name = fileName(header.position.index);
    const temporary = name + TEMPORARY_SUFFIX;
    // Track the current name of the new file, so that on failure we remove only that file and never
    // a pre-existing snapshot.
    let written = temporary;
    try {
      const sizeBytes = await this.#writeFile(temporary, header, frames, bytesPerSecond, signal);
      await this.#directory.rename(temporary, name);
      written = name;
      await this.#directory.sync();
      await this.read(header.position.index, () => {});
      return sizeBytes;
    } catch (error) {
      await this.#directory.remove(written);
      throw error;
    }
  }

  /**
   * Opens a snapshot so that it can be sent to another node, or returns undefined if the snapshot
   * does not exist. The open file remains readable even if the snapshot is pruned during the
   * transfer.
   *
   * @throws {DataLossError} if the snapshot's header is corrupt.
   */
  async openForSending(index: number): Promise<SnapshotSource | undefined> {
    const file = await this.#directory.open(fileName(index));
    return file && sourceOf(file);
  }

  /**
   * Imports a snapshot received from another node. The file must already be in this directory. It
   * is verified and then given its final name. If verification fails, no files are changed.
   *
   * @param name - the current name of the file.
   * @param expected - the position that the sender has announced, and this node's cluster.
   * @throws {DataLossError} if the file is corrupt or missing, or does not match `expected`.
   */
  async receive(
    name: string,
    expected: { readonly position: LogPosition; readonly clusterId: string },
  ): Promise<SnapshotHeader> {
    const header = await this.#readFile(name, () => {});
    const { index, term, chain } = header.position;
    const { position, clusterId } = expected;
    if (index !== position.index || term !== position.term || chain !== position.chain)
      throw new DataLossError("the snapshot is not the announced one");
    if (header.identity.clusterId !== clusterId)
      throw new DataLossError("the snapshot is of another cluster");
    await this.#directory.rename(name, fileName(index));
    await this.#directory.sync();
    return header;
  }

  /**
   * Removes all but the newest `count` snapshots. Also removes any temporary files left behind by
   * unfinished writes.
   */
  async prune(count: number): Promise<void> {
    const old = (await this.indexes()).slice(count).map(fileName);
    const unfinished = (await this.#directory.list()).filter((name) => name.endsWith(TEMPORARY_SUFFIX));
    for (const name of [...old, ...unfinished]) {
      if (name.startsWith("snapshot-")) await this.#directory.remove(name);
    }
    await this.#directory.sync();
  }

  async #readFile(name: string, onFrame: (frame: Uint8Array) => void): Promise<SnapshotHeader> {
    const file = await this.#directory.open(name);
    if (!file) throw new DataLossError("the snapshot file does not exist");
    await using _ = file;
    return await readSnapshot(file, onFrame);
  }

  async #writeFile(
    name: string,
    header: SnapshotHeader,
    frames: Iterable<Uint8Array>,
    bytesPerSecond: number,
    signal: AbortSignal,
  ): Promise<number> {
    await using file = await this.#directory.create(name);
    const startMs = this.#clock.monotonicMs();
    let written = 0;
    const sizeBytes = await writeSnapshot(file, header, frames, async (chunkBytes) => {
      written += chunkBytes;
      const aheadMs = (written / bytesPerSecond) * 1000 - (this.#clock.monotonicMs() - startMs);
      // Sleep after every chunk, even if the rate limit requires no delay, so that encoding the
      // snapshot never blocks the event loop for long.
      await this.#clock.sleep(Math.max(0, aheadMs), signal);
    });
    await file.sync();
    return sizeBytes;
  }
}

function fileName(index: number): string {
  return `snapshot-${String(index).padStart(16, "0")}.bin`;
}

async function sourceOf(file: DirectoryFile): Promise<SnapshotSource> {
  try {
    const header = await readSnapshotHeader(file);
    const sizeBytes = await file.sizeBytes();
    const digest = await file.readAt(Math.max(0, sizeBytes - DIGEST_BYTES), DIGEST_BYTES);
    return {
      header,
      sizeBytes,
      digest,
      readAt: (offset, length) => file.readAt(offset, length),
      [Symbol.asyncDispose]: () => file[Symbol.asyncDispose](),
    };
  } catch (error) {
    await file[Symbol.asyncDispose]();
    throw error;
  }
}
