import { access, constants, mkdir, opendir, readdir, stat } from "node:fs/promises";
import { join } from "node:path";

import { UnavailableError } from "@hearth/errors";

import { STAGING_FOLDER } from "../key.ts";
import { errnoOf, readFailure } from "./file-errors.ts";

/** The folder of the bucket is missing or empty, so it is unknown which objects exist. */
export class BucketGoneError extends UnavailableError {
  constructor(options: ErrorOptions) {
    super(
      "the folder of the object storage is missing or empty: remount its disk or restore the folder",
      options,
    );
  }
}

/**
 * Distinguishes a missing object from a missing bucket. A disk that is not mounted looks like an
 * empty folder. If all objects seemed to be deleted, callers would also delete everything that
 * refers to them. The staging folder marks a folder as a bucket. If only this folder is missing,
 * somebody has probably removed empty folders, and it is created again.
 *
 * @param cause - the original "not found" error.
 * @throws {BucketGoneError} if the bucket is missing.
 */
export async function expectBucket(root: string, cause: unknown): Promise<void> {
  try {
    await stat(join(root, STAGING_FOLDER));
  } catch (error) {
    const errno = errnoOf(error);
    if (errno !== "ENOENT" && errno !== "ENOTDIR") throw readFailure(STAGING_FOLDER, error);
    if (!(await holdsFile(root))) throw new BucketGoneError({ cause });
    await makeStaging(root);
  }
}

/**
 * Whether the bucket contains any file. Folders do not count: a put may have created them at the
 * mount point of an unmounted disk.
 */
async function holdsFile(root: string): Promise<boolean> {
  try {
    for await (const entry of await opendir(root, { recursive: true })) if (entry.isFile()) return true;
  } catch (error) {
    if (errnoOf(error) !== "ENOENT" && errnoOf(error) !== "ENOTDIR") throw readFailure("", error);
  }
  return false;
}

/** Creates the staging folder, which other users of the machine must not access. */
export async function makeStaging(root: string): Promise<void> {
  await mkdir(join(root, STAGING_FOLDER), { recursive: true, mode: 0o700 });
}

/** A file or link with such a name takes the place of a folder that segments need. */
const SEGMENT_FOLDER_NAME = /^(?:\d+|anonymous)$/u;

/**
 * Checks that this process can write to a folder and its subfolders. Some may belong to another
 * user if the server previously ran as that user.
 *
 * @param depth - number of levels of subfolders to check.
 */
export async function expectWritable(folder: string, depth: number): Promise<void> {
  try {
    // The slash makes this fail for a file.
    await access(`${folder}/`, constants.W_OK | constants.X_OK);
    if (depth === 0) return;
    for (const entry of await readdir(folder, { withFileTypes: true })) {
      if (entry.isDirectory() || SEGMENT_FOLDER_NAME.test(entry.name))
        await expectWritable(join(folder, entry.name), depth - 1);
    }
  } catch (error) {
    // A missing folder is created when it is needed.
    if (errnoOf(error) !== "ENOENT") throw error;
  }
}
