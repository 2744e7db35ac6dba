import { assertNever, DataLossError, FailedPreconditionError } from "@hearth/errors";
import type { LogPosition } from "@hearth/raft";
import {
  type DirectoryFile,
  HardStateFile,
  type HardState,
  LogStore,
  type Stored,
  type ClusterSettings,
  type StorageDeps,
  type StateMachine,
  readSnapshot,
  type SnapshotHeader,
} from "@hearth/raft-node";
import type { ImportSource } from "./import-source.ts";
import { planImport, type ImportPlan } from "./plan-import.ts";

export interface ImportDeps extends Pick<StorageDeps, "directory" | "openKv" | "snapshots"> {
  /**
   * A scratch state machine, used only to check that the snapshot can be decoded. Do not pass the
   * instance that serves queries.
   */
  readonly stateMachine: StateMachine<unknown>;
}

export type ImportOutcome =
  | { readonly type: "imported"; readonly position: LogPosition; readonly sizeBytes: number }
  /** Nothing was done, because this metastore has already imported the same snapshot. */
  | { readonly type: "imported-before" };

const DIGEST_BYTES = 32;

/**
 * Imports a snapshot as the initial state of an empty metastore. Call this before opening the
 * metastore's files.
 *
 * The whole snapshot is verified and decoded before anything is written. The metastore never starts
 * from a partial import. If the import is interrupted, the metastore either remains empty or
 * refuses to start until the import is run again.
 *
 * @throws {FailedPreconditionError} if the metastore is not empty, or there is no valid snapshot.
 * @throws {KvLockedError} if another process is using the files.
 * @throws if a disk or bucket operation fails.
 */
export async function importSnapshot(
  deps: ImportDeps,
  cluster: ClusterSettings,
  source: ImportSource,
  signal: AbortSignal,
): Promise<ImportOutcome> {
  try {
    return await importFrom(deps, cluster, source, signal);
  } catch (error) {
    if (!(error instanceof FailedPreconditionError || error instanceof DataLossError)) throw error;
    const problem = `cannot import the snapshot: ${error.message}: source=${source.name}`;
    throw new FailedPreconditionError(problem, { cause: error });
  }
}

async function importFrom(
  deps: ImportDeps,
  cluster: ClusterSettings,
  source: ImportSource,
  signal: AbortSignal,
): Promise<ImportOutcome> {
  await using file = await source.open(signal);
  const { header, digest } = await restoreFrom(file, deps.stateMachine);
  const plan = planImport({
    cluster,
    snapshot: { digest, position: header.position },
    hardState: await readHardState(deps),
    logIsEmpty: await isLogEmpty(deps),
    snapshotIndexes: await deps.snapshots.indexes(),
  });
  switch (plan.type) {
    case "refuse":
      throw new FailedPreconditionError(plan.reason);
    case "imported":
      return { type: "imported-before" };
    case "import":
      return carryOut(plan, deps, header, signal);
    default:
      return assertNever(plan);
  }
}

/**
 * Writes the imported snapshot and then the hard state. The hard state must come last, because it
 * records that the snapshot is safely on disk.
 */
async function carryOut(
  { identity, membership, hardState }: Extract<ImportPlan, { type: "import" }>,
  { directory, snapshots, stateMachine }: ImportDeps,
  { position, compression }: SnapshotHeader,
  signal: AbortSignal,
): Promise<ImportOutcome> {
  const header = { identity, position, membership, compression };
  const sizeBytes = await snapshots.write(header, stateMachine.capture(), Infinity, signal);
  const file = await HardStateFile.create(directory, hardState);
  await file[Symbol.asyncDispose]();
  return { type: "imported", position, sizeBytes };
}

/**
 * Loads a snapshot file into `stateMachine`, and returns the file's header and digest.
 *
 * @throws {DataLossError} if the file or the state it contains is damaged.
 */
async function restoreFrom(
  file: DirectoryFile,
  stateMachine: StateMachine<unknown>,
): Promise<{ header: SnapshotHeader; digest: string }> {
  const restore = stateMachine.restore();
  const header = await readSnapshot(file, (frame) => restore.add(frame));
  restore.finish();
  const sizeBytes = await file.sizeBytes();
  const digest = await file.readAt(sizeBytes - DIGEST_BYTES, DIGEST_BYTES);
  return { header, digest: Buffer.from(digest).toString("hex") };
}

async function readHardState({ directory }: ImportDeps): Promise<Stored<HardState>> {
  const found = await HardStateFile.open(directory);
  if (found.type !== "valid") return found;
  await found.value.file[Symbol.asyncDispose]();
  return { type: "valid", value: found.value.state };
}

async function isLogEmpty({ openKv }: ImportDeps): Promise<boolean> {
  await using log = new LogStore(await openKv());
  const head = [await log.identity(), await log.start()];
  for await (const _ of log.entries(0)) return false;
  return head.every(({ type }) => type === "absent");
}
