import { createHash } from "node:crypto";
import {
  MemoryKvStore,
  type KvStore,
  type Directory,
  HARD_STATE_FILE,
  HardStateFile,
  closeExamined,
  examineStorage,
  type ClusterSettings,
  type StateMachine,
  type SnapshotCompression,
  SnapshotStore,
} from "@hearth/raft-node";
import { DataLossError } from "@hearth/errors";
import type { Clock } from "@hearth/runtime";
import type { Recovery } from "./plan-survivor.ts";
import { asideName, BUILT_HARD_STATE_FILE, BUILT_SNAPSHOTS_FOLDER, type Folders } from "./swap.ts";

export interface BuildDeps {
  readonly folders: Folders<Directory>;
  /**
   * Opens the directory called `name`, creating it if necessary. It is a sibling of the snapshot
   * directory.
   */
  readonly openSnapshots: (name: string) => Promise<Directory>;
  readonly newStateMachine: () => StateMachine<unknown>;
  readonly clock: Clock;
  readonly onStep: (step: { readonly type: "writing" | "checking" }) => void;
}

export interface BuildSettings {
  readonly cluster: ClusterSettings;
  readonly snapshotCompression: SnapshotCompression;
}

/**
 * Writes a node's recovered state alongside its old state, which is left untouched. The new state
 * consists of a snapshot and a hard state, because a node needs nothing else to start. Any files
 * left by earlier attempts are replaced. By the time this function returns, the new files are
 * durable and have passed the normal startup checks.
 *
 * @param stateMachine - a state machine to which the entire log has been applied.
 * @throws {DataLossError} if the files do not read back correctly.
 * @throws if a disk operation fails or `signal` aborts.
 */
export async function buildState(
  recovery: Recovery,
  stateMachine: StateMachine<unknown>,
  deps: BuildDeps,
  settings: BuildSettings,
  signal: AbortSignal,
): Promise<void> {
  const directory = await deps.openSnapshots(BUILT_SNAPSHOTS_FOLDER);
  const snapshots = new SnapshotStore({ directory, clock: deps.clock });
  deps.onStep({ type: "writing" });
  for (const name of await directory.list()) await directory.remove(name);
  await write(recovery, stateMachine, { ...deps, snapshots }, settings, signal);
  deps.onStep({ type: "checking" });
  await check(recovery, stateMachine, { ...deps, snapshots }, settings);
}

type WithSnapshots = BuildDeps & { readonly snapshots: SnapshotStore };

async function write(
  { survivor, hardState, membership }: Recovery,
  stateMachine: StateMachine<unknown>,
  { folders, snapshots }: WithSnapshots,
  { snapshotCompression: compression }: BuildSettings,
  signal: AbortSignal,
): Promise<void> {
  const { identity } = hardState;
  const header = { identity, position: survivor.end, membership, compression };
  await snapshots.write(header, stateMachine.capture(), Infinity, signal);
  await folders.snapshots.sync();
  // Keep a copy of the old hard state, because the original is overwritten when the recovered state
  // is swapped in.
  await copyFile(folders.raft, HARD_STATE_FILE, asideName(HARD_STATE_FILE, identity.recoveryEpoch));
  const file = await HardStateFile.create(folders.raft, hardState, BUILT_HARD_STATE_FILE);
  await file[Symbol.asyncDispose]();
}

async function check(
  { survivor, membership }: Recovery,
  stateMachine: StateMachine<unknown>,
  { folders, snapshots, newStateMachine }: WithSnapshots,
  { cluster }: BuildSettings,
): Promise<void> {
  // The recovered node's log is not created until its first startup, so run the check against an
  // empty in-memory log.
  const openKv = async (): Promise<KvStore> => new MemoryKvStore();
  const files = { directory: folders.raft, hardStateName: BUILT_HARD_STATE_FILE, openKv, snapshots };
  const restored = newStateMachine();
  const examined = await examineStorage(files, cluster, restored);
  if (examined.type === "unreadable") throw examined.cause;
  await closeExamined(examined);
  const isWhole =
    examined.plan.type === "start" &&
    examined.plan.end.index === survivor.end.index &&
    examined.plan.end.chain === survivor.end.chain &&
    JSON.stringify(examined.membership) === JSON.stringify(membership) &&
    digestOf(restored) === digestOf(stateMachine);
  if (!isWhole) throw new DataLossError("the new state does not read back correctly: nothing was changed");
}

async function copyFile(directory: Directory, from: string, to: string): Promise<void> {
  const source = await directory.open(from);
  if (!source) throw new DataLossError(`the file no longer exists: file=${from}`);
  await using _source = source;
  await using copy = await directory.create(to);
  await copy.writeAt(0, await source.readAt(0, await source.sizeBytes()));
  await copy.sync();
}

/** Hashes the entire state, so that two state machines can be compared for equality. */
function digestOf(stateMachine: StateMachine<unknown>): string {
  const hash = createHash("sha256");
  for (const frame of stateMachine.capture()) hash.update(`${frame.length}:`).update(frame);
  return hash.digest("hex");
}
