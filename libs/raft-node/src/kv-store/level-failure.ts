/**
 * LevelDB reports system errors only as text. This file translates that text back into error codes.
 */

/** Maps the `strerror` text of each disk-related error to its error code. */
const ERRNO_OF_TEXT: Readonly<Record<string, string>> = {
  "Permission denied": "EACCES",
  "Operation not permitted": "EPERM",
  "Read-only file system": "EROFS",
  "No space left on device": "ENOSPC",
  "Disk quota exceeded": "EDQUOT",
  "Too many open files": "EMFILE",
  "Too many open files in system": "ENFILE",
  "Cannot allocate memory": "ENOMEM",
  "Not a directory": "ENOTDIR",
  "File name too long": "ENAMETOOLONG",
  "Stale file handle": "ESTALE",
  "Transport endpoint is not connected": "ENOTCONN",
  "No such device": "ENODEV",
  "No such device or address": "ENXIO",
};
const MISSING = "No such file or directory";

/**
 * A system error reported by LevelDB. It has the same `code` and `path` properties as errors from
 * `node:fs`.
 */
export class LevelDiskError extends Error {
  override readonly name = "LevelDiskError";
  readonly code: string;
  readonly path: string;

  constructor(failure: { code: string; path: string }, options: ErrorOptions) {
    super(`${failure.code}: ${failure.path}`, options);
    this.code = failure.code;
    this.path = failure.path;
  }
}

/**
 * Converts a LevelDB I/O error to a {@link LevelDiskError}, or returns undefined if the error is
 * not a disk problem. A missing file does not count as a disk problem, because it means that the
 * store itself is corrupt.
 */
export function levelDiskError(error: unknown): LevelDiskError | undefined {
  if (!(error instanceof Error) || Reflect.get(error, "code") !== "LEVEL_IO_ERROR") return undefined;
  const [, path = "", text = ""] = /^IO error: (.*): ([^:]*)$/su.exec(error.message) ?? [];
  if (text === MISSING) return undefined;
  return new LevelDiskError({ code: ERRNO_OF_TEXT[text] ?? "EIO", path }, { cause: error });
}
