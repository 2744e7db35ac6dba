import { access, constants, mkdir, opendir, readdir, stat } from "node:fs/promises";
import { join } from "node:path";

import { UnavailableError } from "@hearth/errors";

import { STAGING_FOLDER } from "../key.ts";
import { errnoOf, isMissingPath, readFailure } from "./file-errors.ts";

/**
 * Thrown when the bucket's root folder is missing or empty, which means that we cannot tell which
 * objects exist.
 */
export class BucketGoneError extends UnavailableError {
  constructor(options: ErrorOptions) {
    super(
      "the folder of the object storage is missing or empty: remount its disk or restore the folder",
      options,
    );
  }
}

/**
 * Checks that the bucket itself still exists. Call this before reporting an object as missing. An
 * unmounted disk looks like an empty folder, so without this check, callers would drop their
 * references to every object on that disk.
 *
 * We recognize a bucket by its staging folder, which holds temporary files. If that folder is gone
 * but other files remain, someone has probably just cleaned up empty folders. In that case, we
 * recreate the staging folder.
 *
 * @param cause - the original "not found" error.
 * @throws {BucketGoneError} if the bucket is missing.
 */
export async function expectBucket(root: string, cause: unknown): Promise<void> {
  try {
    await stat(join(root, STAGING_FOLDER));
  } catch (error) {
    if (!isMissingPath(error)) throw readFailure(STAGING_FOLDER, error);
    if (!(await containsFile(root))) throw new BucketGoneError({ cause });
    await makeStaging(root);
  }
}

/**
 * Returns whether the bucket contains at least one file. Folders alone prove nothing, because a
 * `put` may have created them under the mount point while the disk was unmounted.
 */
async function containsFile(root: string): Promise<boolean> {
  try {
    for await (const entry of await opendir(root, { recursive: true })) if (entry.isFile()) return true;
  } catch (error) {
    if (!isMissingPath(error)) throw readFailure("", error);
  }
  return false;
}

/** Creates the staging folder and makes it inaccessible to other users on the machine. */
export async function makeStaging(root: string): Promise<void> {
  await mkdir(join(root, STAGING_FOLDER), { recursive: true, mode: 0o700 });
}

/**
 * Returns whether the bucket's file system ignores the case of names, as that of macOS does by
 * default. Keys that differ only in case are then the same object. Call it after {@link
 * makeStaging}, because it looks for that folder in upper case.
 */
export function ignoresCase(root: string): Promise<boolean> {
  return access(join(root, STAGING_FOLDER.toUpperCase())).then(
    () => true,
    () => false,
  );
}

/**
 * Matches the folder names in the path of a segment (an object with new profiles): a shard number
 * or `anonymous`. {@link expectWritable} also checks files and symlinks with such a name, because
 * they could stop us from creating a segment's folder.
 */
const SEGMENT_FOLDER_NAME = /^(?:\d+|anonymous)$/u;

/**
 * Checks that this process can write to a folder and its subfolders. The subfolders need checking
 * too, because the server may have created them while running as a different user.
 *
 * @param depth - the number of levels of subfolders to check.
 */
export async function expectWritable(folder: string, depth: number): Promise<void> {
  try {
    // The trailing slash makes the check fail if the path is a file rather than a folder.
    await access(`${folder}/`, constants.W_OK | constants.X_OK);
    if (depth === 0) return;
    for (const entry of await readdir(folder, { withFileTypes: true })) {
      if (entry.isDirectory() || SEGMENT_FOLDER_NAME.test(entry.name))
        await expectWritable(join(folder, entry.name), depth - 1);
    }
  } catch (error) {
    // A missing folder is fine, because it will be created on demand.
    if (errnoOf(error) !== "ENOENT") throw error;
  }
}
