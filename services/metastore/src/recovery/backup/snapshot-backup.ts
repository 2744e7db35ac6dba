import { DataLossError, ResourceExhaustedError } from "@hearth/errors";
import {
  METASTORE_SNAPSHOTS_PREFIX,
  metastoreSnapshotKey,
  ObjectNotFoundError,
  putIfAbsent,
  type ObjectStore,
} from "@hearth/object-store";
import { deadline, type Clock } from "@hearth/runtime";
import { readSnapshot, type SnapshotSource, type SnapshotStore } from "@hearth/raft-node";
import { copiesToRemove, type StoredCopy } from "./plan-removal.ts";
import { fileOfBytes } from "./read-only-file.ts";

export interface SnapshotBackupDeps {
  readonly objectStore: Pick<ObjectStore, "put" | "getRange" | "list" | "delete">;
  readonly snapshots: Pick<SnapshotStore, "indexes" | "openForSending">;
  readonly clock: Clock;
  readonly observer: BackupObserver;
}

/** Receives the outcome of each backup attempt, for metrics and logging. */
export interface BackupObserver {
  onStored(copy: { key: string; sizeBytes: number; elapsedMs: number }): void;
  /** Called when no upload was needed because the newest snapshot is already in the bucket. */
  onPresent(): void;
  /** Called when a backup attempt fails. The next call to `backUp` will try again. */
  onFailure(error: unknown): void;
  /** Called when the backup succeeded but old backups could not be removed. */
  onRemovalFailure(error: unknown): void;
}

export interface SnapshotBackupSettings {
  /** The number of backups to keep. Must be at least 1. */
  readonly retain: number;
  readonly timeoutMs: number;
}

export type BackupOutcome =
  | { readonly type: "stored" | "present"; readonly key: string }
  /** This node has no snapshot yet. */
  | { readonly type: "none" }
  | { readonly type: "failed"; readonly error: unknown };

/**
 * The size of the largest snapshot we will back up. A limit is needed because the whole file is
 * held in memory during the upload. Typical snapshots are far smaller.
 */
const MAX_BYTES = 1 << 30;
const DIGEST_BYTES = 32;

interface Snapshot {
  readonly index: number;
  readonly key: string;
  readonly folder: string;
  readonly bytes: Uint8Array;
}

/**
 * Verifies the newest snapshot and backs it up to the bucket, so that the state survives the loss
 * of the nodes' disks. The metastore can run without backups, so a failed backup does not throw.
 * Instead, the error is reported to the observer and returned in the outcome.
 */
export class SnapshotBackup {
  readonly #deps: SnapshotBackupDeps;
  readonly #settings: SnapshotBackupSettings;
  #running: Promise<BackupOutcome> | undefined;
  /** The last snapshot known to be in the bucket. */
  #copied: { readonly index: number; readonly key: string } | undefined;

  constructor(deps: SnapshotBackupDeps, settings: SnapshotBackupSettings) {
    this.#deps = deps;
    this.#settings = settings;
  }

  /**
   * Uploads the newest snapshot unless it is already in the bucket, then removes the oldest
   * backups. Only the leader should call this method. Concurrent calls share a single attempt and
   * its outcome.
   *
   * @param signal - cancels the backup. A canceled backup has the outcome `failed`, but is not
   *   reported to the observer.
   */
  backUp(signal: AbortSignal): Promise<BackupOutcome> {
    this.#running ??= this.#tryBackUp(signal).finally(() => {
      this.#running = undefined;
    });
    return this.#running;
  }

  async #tryBackUp(signal: AbortSignal): Promise<BackupOutcome> {
    using limit = deadline(this.#settings.timeoutMs, this.#deps.clock, signal);
    try {
      return await this.#backUpNewest(limit.signal);
    } catch (error) {
      if (!signal.aborted) this.#deps.observer.onFailure(error);
      return { type: "failed", error };
    }
  }

  async #backUpNewest(signal: AbortSignal): Promise<BackupOutcome> {
    const { clock, observer } = this.#deps;
    const [index] = await this.#deps.snapshots.indexes();
    if (index === undefined) return { type: "none" };
    if (this.#copied?.index === index) {
      observer.onPresent();
      return { type: "present", key: this.#copied.key };
    }
    const startMs = clock.monotonicMs();
    const snapshot = await this.#read(index);
    if (!snapshot) return { type: "none" };
    const { key, bytes } = snapshot;
    const type = await this.#store(snapshot, signal);
    this.#copied = { index, key };
    if (type === "present") observer.onPresent();
    else observer.onStored({ key, sizeBytes: bytes.length, elapsedMs: clock.monotonicMs() - startMs });
    await this.#removeOld(snapshot, signal);
    return { type, key };
  }

  /**
   * Reads a snapshot into memory and verifies it. Returns undefined if the snapshot has been
   * deleted since it was listed.
   */
  async #read(index: number): Promise<Snapshot | undefined> {
    const source = await this.#deps.snapshots.openForSending(index);
    if (!source) return undefined;
    await using _ = source;
    const bytes = await readWhole(source);
    const { identity, position } = await readSnapshot(fileOfBytes(bytes), () => {});
    if (position.index !== index)
      throw new DataLossError("the index in the snapshot does not match its file name");
    const { clusterId } = identity;
    const key = metastoreSnapshotKey({ clusterId, ...position });
    return { index, key, folder: `${METASTORE_SNAPSHOTS_PREFIX}${clusterId}/`, bytes };
  }

  /**
   * Uploads a snapshot unless the bucket already has an identical copy. If the key exists with
   * different contents, we overwrite it. Such an object was left by an earlier cluster that had the
   * same name and reached the same log index.
   */
  async #store({ key, bytes }: Snapshot, signal: AbortSignal): Promise<"stored" | "present"> {
    const { objectStore } = this.#deps;
    if (await putIfAbsent(objectStore, key, bytes, signal)) return "stored";
    if (await this.#isInBucket(key, bytes, signal)) return "present";
    await objectStore.put(key, bytes, {}, signal);
    return "stored";
  }

  async #isInBucket(key: string, bytes: Uint8Array, signal: AbortSignal): Promise<boolean> {
    const range = { offset: bytes.length - DIGEST_BYTES, length: DIGEST_BYTES };
    try {
      const digest = await this.#deps.objectStore.getRange(key, range, signal);
      return Buffer.compare(digest, bytes.subarray(-DIGEST_BYTES)) === 0;
    } catch (error) {
      if (error instanceof DataLossError || error instanceof ObjectNotFoundError) return false;
      throw error;
    }
  }

  async #removeOld({ key, folder }: Snapshot, signal: AbortSignal): Promise<void> {
    const { objectStore, observer } = this.#deps;
    try {
      const copies: StoredCopy[] = [];
      for await (const entry of objectStore.list(folder, {}, signal)) {
        if (entry.type === "object") copies.push(entry);
      }
      const old = copiesToRemove(copies, { retain: this.#settings.retain, justStored: key });
      for (const oldKey of old) await objectStore.delete(oldKey, signal);
    } catch (error) {
      if (!signal.aborted) observer.onRemovalFailure(error);
    }
  }
}

async function readWhole(source: SnapshotSource): Promise<Uint8Array> {
  if (source.sizeBytes > MAX_BYTES) {
    throw new ResourceExhaustedError(
      `the snapshot is too large to be copied: size_bytes=${source.sizeBytes} limit_bytes=${MAX_BYTES}`,
    );
  }
  return source.readAt(0, source.sizeBytes);
}
