const PROBLEMS: Readonly<Record<string, string>> = {
  ENOENT: "the file does not exist",
  EACCES: "permission denied",
  EPERM: "permission denied",
  EISDIR: "it is a directory, not a file",
  ENOTDIR: "part of its path is a file, not a directory",
  ELOOP: "its symbolic links form a loop",
  ENAMETOOLONG: "its name is too long",
};

/**
 * Builds the error message for a setting that points to an unreadable file. For example:
 * `-config.file cannot be read: the file does not exist: "a.yaml"`.
 *
 * @param name - the name of the flag, including the leading dash.
 */
export function fileProblem(name: string, path: string, error: unknown): string {
  const { code = "", message } = error as NodeJS.ErrnoException;
  return `${name} cannot be read: ${PROBLEMS[code] ?? message}: ${JSON.stringify(path)}`;
}
