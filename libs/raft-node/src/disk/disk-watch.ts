import { DiskError, diskErrorOf } from "@hearth/errors";
import type { Directory, DiskSpace } from "./directory.ts";

/**
 * The minimum free disk space, below which proposals are rejected. On disks smaller than 10 GiB,
 * the minimum is 5% of the disk instead. We keep this reserve because even compacting the log needs
 * some free space.
 */
const MIN_FREE_BYTES = 512 * 1024 * 1024;
const MIN_FREE_SHARE = 0.05;

/** A write that takes longer than this will probably never finish. */
const STUCK_WRITE_MS = 30_000;
/**
 * A write is considered stuck once this many consecutive checks have found it overdue. A single
 * check could be a false alarm: right after a suspended process resumes, a finished write can still
 * appear to be pending.
 */
const STUCK_CHECKS = 3;

/** Detects writes that never finish. */
export class StuckWrites {
  #overdueChecks = 0;

  /**
   * Returns true if the current write is stuck, in which case the process must be restarted. Call
   * this every few seconds.
   *
   * @param elapsedMs - how long the current write has been running, or 0 if no write is in
   *   progress.
   */
  check(elapsedMs: number): boolean {
    this.#overdueChecks = elapsedMs > STUCK_WRITE_MS ? this.#overdueChecks + 1 : 0;
    return this.#overdueChecks >= STUCK_CHECKS;
  }
}

/**
 * Returns an error message if the disk is too full to accept proposals, and undefined otherwise.
 */
export function spaceProblem({ freeBytes, totalBytes }: DiskSpace): string | undefined {
  const neededBytes = Math.min(MIN_FREE_BYTES, Math.floor(totalBytes * MIN_FREE_SHARE));
  if (freeBytes >= neededBytes) return undefined;
  return `the metastore's disk is nearly full, free some space or enlarge it: free_bytes=${freeBytes} needed_bytes=${neededBytes}`;
}

const TRIAL_FILE = "write-trial";
const TRIAL_BYTES = 4096;

export interface WatchedFolder {
  readonly path: string;
  /**
   * The name of a file that has been in the folder since startup. If the file disappears, we
   * conclude that something else is now mounted at this path.
   */
  readonly ownFile: string;
  /**
   * Whether the check should also write a test file. Only a write can detect an exhausted disk
   * quota or a read-only file system.
   */
  readonly writesTestFile: boolean;
}

/**
 * Checks that the folder is writable. Returns an error describing the problem, or undefined if
 * there is none. Any test file that the check creates is removed afterwards. Errors that do not
 * come from the disk are thrown.
 */
export async function diskProblem(
  directory: Directory,
  { path, ownFile, writesTestFile }: WatchedFolder,
): Promise<DiskError | undefined> {
  try {
    if (!(await directory.list()).includes(ownFile)) return missingFiles(path);
    const problem = spaceProblem(await directory.space());
    if (problem !== undefined) return new DiskError({ errno: "ENOSPC", path, problem });
    if (writesTestFile) await tryWrite(directory);
    return undefined;
  } catch (error) {
    if (Reflect.get(Object(error), "code") === "ENOENT") return missingFiles(path);
    const failure = diskErrorOf(error, path);
    if (failure) return failure;
    throw error;
  }
}

function missingFiles(path: string): DiskError {
  const problem = "the metastore's files are missing: mount their disk again, or restore them and restart";
  return new DiskError({ errno: "ENOENT", path, problem });
}

async function tryWrite(directory: Directory): Promise<void> {
  try {
    await using file = await directory.create(TRIAL_FILE);
    await file.writeAt(0, new Uint8Array(TRIAL_BYTES));
    await file.sync();
  } finally {
    await directory.remove(TRIAL_FILE);
  }
}
