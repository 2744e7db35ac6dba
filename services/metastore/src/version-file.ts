/**
 * A file beside the log names the newest state version that the node's files may contain. Commands
 * and snapshots state their versions too, but reading them means opening LevelDB, which rewrites
 * its files. This file lets us reject another version's files without touching them.
 */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { UnsupportedVersionError, FailedPreconditionError } from "@hearth/errors";
import { HARD_STATE_FILE, openDirectory } from "@hearth/raft-node";
import { commandLine } from "@hearth/config";
import { STATE_VERSION, STATE_VERSIONS } from "./state/command-codec.ts";

const FILE = "state-version";

/**
 * Checks that this build can read a node's files. Nothing is created or changed.
 *
 * @returns the version in the file, or undefined if the node is new or the file is corrupt.
 * @throws {FailedPreconditionError} if the files belong to a version that this build cannot read.
 */
export async function expectReadableFiles(raftDir: string): Promise<number | undefined> {
  const text = await readIfThere(join(raftDir, FILE));
  const version = /^\d+\s*$/u.test(text ?? "") ? Number(text) : undefined;
  const predatesVersionFile =
    text === undefined && (await readIfThere(join(raftDir, HARD_STATE_FILE))) !== undefined;
  if (predatesVersionFile || (version !== undefined && version < STATE_VERSIONS.oldest)) {
    throw new FailedPreconditionError(
      `the metastore's directory ${raftDir} was written by an older version of Hearth, so the index must be rebuilt from the bucket. ` +
        "Nothing has been changed. Stop all of Hearth's processes, move that directory away on every metastore node " +
        `(and -metastore.raft.snapshots-dir, if you have set it), start again, and run '${commandLine("rebuild-index")}'. ` +
        "See docs/operations/upgrade-and-scale.md#from-a-build-before-010",
    );
  }
  if (version !== undefined && version > STATE_VERSION)
    throw new UnsupportedVersionError(`the metastore's directory ${raftDir}`, version, STATE_VERSIONS);
  return version;
}

/** Like {@link expectReadableFiles}, and then durably records this build's version. */
export async function writeVersionFile(raftDir: string): Promise<void> {
  if ((await expectReadableFiles(raftDir)) === STATE_VERSION) return;
  const directory = await openDirectory(raftDir);
  await using file = await directory.create(FILE);
  await file.writeAt(0, Buffer.from(`${STATE_VERSION}\n`));
  await file.sync();
  await directory.sync();
}

async function readIfThere(path: string): Promise<string | undefined> {
  try {
    return await readFile(path, "latin1");
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return undefined;
    throw error;
  }
}
