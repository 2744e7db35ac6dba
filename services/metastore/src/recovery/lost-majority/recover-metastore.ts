import { readdir } from "node:fs/promises";
import { join } from "node:path";
import { FailedPreconditionError } from "@hearth/errors";
import type { Clock } from "@hearth/runtime";
import type { MetastoreSettings } from "../../config.ts";
import { openDirectory, HARD_STATE_FILE, RECOVERING_HARD_STATE_FILE } from "@hearth/raft-node";
import { SuccessorStateMachine } from "../../state/metastore-state-machine.ts";
import { clusterOf, LOG_FOLDER, openLog, SNAPSHOTS_FOLDER, snapshotsDirOf } from "../../node-files.ts";
import { BUILT_SNAPSHOTS_FOLDER } from "./swap.ts";
import { recoverNode, type RecoveryOutcome, type RecoveryStep } from "./recover-node.ts";
import { expectReadableFiles } from "../../version-mark.ts";

export interface RecoverMetastoreDeps {
  readonly clock: Clock;
  readonly onStep: (step: RecoveryStep) => void;
}

/**
 * Recovers a Raft group that has permanently lost its majority (see `recoverNode`). `settings`
 * specifies the surviving node's directories. That node must be stopped first.
 *
 * @param acceptDataLoss - if false, performs a dry run that only reports what the recovery would
 *   do.
 * @throws {FailedPreconditionError} if the directories hold no metastore files, or the node cannot
 *   be recovered.
 * @throws {KvLockedError} if a server is using the files.
 */
export async function recoverMetastore(
  { clock, onStep }: RecoverMetastoreDeps,
  settings: MetastoreSettings,
  acceptDataLoss: boolean,
  signal: AbortSignal,
): Promise<RecoveryOutcome> {
  const { raftDir, snapshotCompression } = settings;
  const snapshotsDir = snapshotsDirOf(settings);
  await expectNode(raftDir, snapshotsDir);
  await expectReadableFiles(raftDir);
  return recoverNode(
    {
      folders: { raft: await openDirectory(raftDir), snapshots: await openDirectory(snapshotsDir) },
      openSnapshots: (name) => openDirectory(join(snapshotsDir, name)),
      openKv: () => openLog(raftDir),
      newStateMachine: () => new SuccessorStateMachine(),
      clock,
      onStep,
    },
    { cluster: clusterOf(settings), snapshotCompression, acceptDataLoss },
    signal,
  );
}

/**
 * Checks that the directories contain a node's files. Without this check, opening a mistyped path
 * would create a new, empty directory.
 */
async function expectNode(raftDir: string, snapshotsDir: string): Promise<void> {
  const names = await namesIn(raftDir);
  if (![HARD_STATE_FILE, RECOVERING_HARD_STATE_FILE, LOG_FOLDER].some((name) => names.includes(name))) {
    throw new FailedPreconditionError(`there are no metastore files: raft_dir=${raftDir}`);
  }
  // Every node that has ever started has a snapshot directory. An interrupted recovery may have
  // moved it aside already, so we also accept the replacement directory that the recovery built.
  const besides = await namesIn(snapshotsDir);
  if (![SNAPSHOTS_FOLDER, BUILT_SNAPSHOTS_FOLDER].some((name) => besides.includes(name))) {
    throw new FailedPreconditionError(`there is no snapshots folder: snapshots_dir=${snapshotsDir}`);
  }
}

async function namesIn(path: string): Promise<readonly string[]> {
  try {
    return await readdir(path);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return [];
    throw error;
  }
}
