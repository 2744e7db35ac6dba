import { join } from "node:path";
import {
  KvLockedError,
  openLevelStore,
  type KvStore,
  openDirectory,
  type Directory,
  type ClusterSettings,
  type StorageDeps,
  SnapshotStore,
} from "@hearth/raft-node";
import type { Clock } from "@hearth/runtime";
import type { MetastoreSettings } from "./config.ts";
import { writeVersionFile } from "./version-file.ts";

/** This module derives a node's folders and name from its settings. */

const CLUSTER_NAME = "metastore";
/** The subfolder of the Raft folder that holds the log's LevelDB database. */
const LOG_FOLDER = "log";
/**
 * The name of the folder that holds snapshots. The folder is located in the directory returned by
 * {@link snapshotsDirOf}.
 */
const SNAPSHOTS_FOLDER = "snapshots";

type NodeFolders = Pick<MetastoreSettings, "raftDir" | "snapshotsDir">;

export interface NodeFiles extends Pick<StorageDeps, "directory" | "openKv" | "snapshots"> {
  /** The directory that holds the snapshot files. */
  readonly snapshotsDirectory: Directory;
}

/** Opens a node's folders, creating any that are missing. No files are read at this point. */
export async function openNodeFiles(folders: NodeFolders, clock: Clock): Promise<NodeFiles> {
  const { raftDir } = folders;
  const directory = await openDirectory(raftDir);
  const snapshotsDirectory = await openDirectory(join(snapshotsDirOf(folders), SNAPSHOTS_FOLDER));
  const snapshots = new SnapshotStore({ directory: snapshotsDirectory, clock });
  return {
    directory,
    openKv: () => openLog(raftDir),
    snapshots,
    snapshotsDirectory,
  };
}

/**
 * Returns the folder that contains the snapshots folder. The default is the node's own Raft folder,
 * so that two metastores never mix their snapshots.
 */
function snapshotsDirOf({ raftDir, snapshotsDir }: NodeFolders): string {
  return snapshotsDir || raftDir;
}

/**
 * Opens the LevelDB database that holds a node's log.
 *
 * @throws {UnsupportedVersionError} if this build cannot read the log.
 * @throws {KvLockedError} if another process has the log open. The error message explains that a
 *   second server needs its own bucket as well as its own Raft folder, because two metastores
 *   cannot share a bucket.
 */
async function openLog(raftDir: string): Promise<KvStore> {
  await writeVersionFile(raftDir);
  try {
    return await openLevelStore(join(raftDir, LOG_FOLDER));
  } catch (error) {
    if (!(error instanceof KvLockedError)) throw error;
    throw new KvLockedError(
      `another process uses this metastore's directory: directory=${raftDir}. Stop it first. To run a second server beside it, ` +
        "give that one its own -storage.filesystem.dir as well as its own -metastore.raft.dir: two metastores cannot share a bucket",
      { cause: error },
    );
  }
}

export function clusterOf({
  serverId,
  bootstrapPeers,
}: Pick<MetastoreSettings, "serverId" | "bootstrapPeers">): ClusterSettings {
  return {
    clusterName: CLUSTER_NAME,
    nodeName: serverId,
    initialPeers: bootstrapPeers.length > 0 ? bootstrapPeers : [serverId],
  };
}
