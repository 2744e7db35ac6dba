import { type Directory, HARD_STATE_FILE, RECOVERING_HARD_STATE_FILE } from "@hearth/raft-node";
import { LOG_FOLDER, SNAPSHOTS_FOLDER } from "../../node-files.ts";

/**
 * Replaces a node's old state with its recovered state. This takes several renames, because the
 * snapshots and the log can be on different disks. To make the swap atomic, the name of the new
 * hard state file determines which state is valid:
 *
 * 1. Until `hard-state.recovering` exists, the old state is valid and any newly built files are
 *    ignored.
 * 2. Once the new state has been written and verified, its hard state is renamed to
 *    `hard-state.recovering`. The new state is now valid, but the node refuses to start until the
 *    remaining renames are done.
 * 3. Once the old log and snapshots have been moved aside, the file is renamed to `hard-state`,
 *    which completes the swap.
 *
 * A hard state file exists at every point, so a half-finished swap is never mistaken for the empty
 * directory of a new node.
 */

/** The temporary name of the new hard state file, used until the swap begins. */
export const BUILT_HARD_STATE_FILE = "hard-state.built";
/**
 * The staging directory that holds the new snapshot until it is swapped in. It sits next to the old
 * snapshot directory.
 */
export const BUILT_SNAPSHOTS_FOLDER = "snapshots.recovering";

/** The two directories configured for a node's files. Both may refer to the same path. */
export interface Folders<T> {
  /** The directory that contains the hard state and the log. */
  readonly raft: T;
  /** The directory that contains the snapshots folder. */
  readonly snapshots: T;
}

/** Names of the files in each folder. */
export type FolderNames = Folders<readonly string[]>;

export interface Rename {
  readonly folder: keyof Folders<unknown>;
  readonly from: string;
  readonly to: string;
}

/**
 * Returns the name under which an old file or directory is kept after a recovery.
 *
 * @param epoch - the new recovery epoch.
 */
export function asideName(name: string, epoch: number): string {
  return `${name}.before-recovery-${epoch}`;
}

/**
 * Returns the names of existing files that the swap would overwrite. A node never enters the same
 * epoch twice, so such files can only exist if a different node was previously recovered in the
 * same directories.
 */
export function namesInTheWay({ raft, snapshots }: FolderNames, epoch: number): string[] {
  const log = asideName(LOG_FOLDER, epoch);
  const old = asideName(SNAPSHOTS_FOLDER, epoch);
  return [...raft.filter((name) => name === log), ...snapshots.filter((name) => name === old)];
}

/**
 * Returns the renames that are still needed to swap the log and the snapshots. The final rename of
 * the hard state is not included.
 */
export function planSwap({ raft, snapshots }: FolderNames, epoch: number): Rename[] {
  const renames: Rename[] = [];
  const oldLog = asideName(LOG_FOLDER, epoch);
  // Move the old log aside, unless an earlier recovery attempt has already moved it. A failed
  // startup since that attempt may have created a new log, but the new log is empty and can stay.
  if (raft.includes(LOG_FOLDER) && !raft.includes(oldLog)) {
    renames.push({ folder: "raft", from: LOG_FOLDER, to: oldLog });
  }
  // If the staging directory still exists, the new snapshot has yet to be moved into place. First
  // move the old snapshots aside, unless an earlier attempt already did so. A failed startup after
  // such an attempt may have recreated the snapshot directory, but that directory is empty and safe
  // to replace.
  if (snapshots.includes(BUILT_SNAPSHOTS_FOLDER)) {
    const oldSnapshots = asideName(SNAPSHOTS_FOLDER, epoch);
    if (snapshots.includes(SNAPSHOTS_FOLDER) && !snapshots.includes(oldSnapshots)) {
      renames.push({ folder: "snapshots", from: SNAPSHOTS_FOLDER, to: oldSnapshots });
    }
    renames.push({ folder: "snapshots", from: BUILT_SNAPSHOTS_FOLDER, to: SNAPSHOTS_FOLDER });
  }
  return renames;
}

export async function listFolders({ raft, snapshots }: Folders<Directory>): Promise<FolderNames> {
  return { raft: await raft.list(), snapshots: await snapshots.list() };
}

/**
 * Begins the swap by marking the new state as valid. All of the new files must already be durable.
 * The caller must keep the log open until this returns, so that the log's lock prevents a server
 * from starting.
 */
export async function beginSwap({ raft }: Folders<Directory>): Promise<void> {
  await raft.rename(BUILT_HARD_STATE_FILE, RECOVERING_HARD_STATE_FILE);
  await raft.sync();
}

/**
 * Completes a swap. If an earlier attempt was interrupted, this picks up where that attempt left
 * off.
 *
 * @param expectNew - called just before the final rename. It must throw if the new snapshot is not
 *   in place.
 */
export async function finishSwap(
  folders: Folders<Directory>,
  epoch: number,
  expectNew: () => Promise<void>,
): Promise<void> {
  for (const { folder, from, to } of planSwap(await listFolders(folders), epoch)) {
    await folders[folder].rename(from, to);
  }
  await folders.snapshots.sync();
  await folders.raft.sync();
  await expectNew();
  await folders.raft.rename(RECOVERING_HARD_STATE_FILE, HARD_STATE_FILE);
  await folders.raft.sync();
}
