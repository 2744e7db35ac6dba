import { getSystemErrorMessage } from "node:util";

/**
 * Returns why a file operation failed, such as "ENOENT: no such file or directory". Node's own
 * message adds the system call and a path, which may be that of a temporary file.
 */
export function describeFileError(error: unknown): string {
  const { code, errno, message } = error as NodeJS.ErrnoException;
  return errno === undefined ? message : `${code}: ${getSystemErrorMessage(errno)}`;
}
