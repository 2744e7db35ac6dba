import { DiskError, diskErrorOf } from "@hearth/errors";
import type { Directory, DiskSpace } from "./directory.ts";

/**
 * Proposals are refused if the disk has less free space than this. For disks smaller than 10 GiB,
 * the threshold is 5% instead. On a full disk, not even the log could be compacted.
 */
const MIN_FREE_BYTES = 512 * 1024 * 1024;
const MIN_FREE_SHARE = 0.05;

/** A write that takes longer than this will probably never finish. */
const STUCK_WRITE_MS = 30_000;
/**
 * Number of consecutive checks that must find a write stuck. A single one could be wrong: while
 * the process was suspended, it could not notice that a write had finished.
 */
const STUCK_LOOKS = 3;

/** Detects writes that never finish. */
export class StuckWrites {
  #looks = 0;

  /**
   * Call this every few seconds.
   *
   * @param elapsedMs - duration of the current write so far, or 0 if there is none.
   * @returns whether the process must be restarted.
   */
  look(elapsedMs: number): boolean {
    this.#looks = elapsedMs > STUCK_WRITE_MS ? this.#looks + 1 : 0;
    return this.#looks >= STUCK_LOOKS;
  }
}

/** Explains why proposals must be refused, or returns undefined. */
export function spaceProblem({ freeBytes, totalBytes }: DiskSpace): string | undefined {
  const neededBytes = Math.min(MIN_FREE_BYTES, Math.floor(totalBytes * MIN_FREE_SHARE));
  if (freeBytes >= neededBytes) return undefined;
  return `the metastore's disk is nearly full, free some space or enlarge it: free_bytes=${freeBytes} needed_bytes=${neededBytes}`;
}

const TRIAL_FILE = "write-trial";
const TRIAL_BYTES = 4096;

export interface DiskLook {
  readonly path: string;
  /**
   * A file that has been in the folder since the start. If it is missing, a different folder is
   * mounted now.
   */
  readonly ownFile: string;
  /**
   * Whether to write a test file as well. This is the only way to detect quotas and read-only file
   * systems.
   */
  readonly tries: boolean;
}

/** Explains why the folder cannot be written to, or returns undefined. Removes its test file. */
export async function diskProblem(
  directory: Directory,
  { path, ownFile, tries }: DiskLook,
): Promise<DiskError | undefined> {
  try {
    if (!(await directory.list()).includes(ownFile)) return missingFiles(path);
    const problem = spaceProblem(await directory.space());
    if (problem !== undefined) return new DiskError({ errno: "ENOSPC", path, problem });
    if (tries) await tryWrite(directory);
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
