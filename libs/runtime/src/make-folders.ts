import { mkdir, stat } from "node:fs/promises";
import { dirname } from "node:path";

/**
 * Creates a directory and any missing parents. We avoid Node's recursive `mkdir`, because it hangs
 * if the system reports `ENOENT` for a directory whose parent exists. That happens in `/proc` and
 * under some mount points.
 *
 * @returns the topmost directory that was created, or undefined if the whole path already existed.
 * @throws the error from `mkdir`. A dangling symbolic link, such as a link to an unmounted disk, is
 *   reported as `ENOENT`.
 */
export async function makeFolders(path: string, mode: number): Promise<string | undefined> {
  let first: string | undefined;
  let problem = await tryMkdir(path, mode);
  if (problem?.code === "ENOENT" && dirname(path) !== path) {
    first = await makeFolders(dirname(path), mode);
    problem = await tryMkdir(path, mode);
  }
  if (problem === undefined) return first ?? path;
  const found = await stat(path).catch(() => undefined);
  if (found?.isDirectory()) return first;
  if (problem.code === "EEXIST" && found === undefined) problem.code = "ENOENT";
  throw problem;
}

async function tryMkdir(path: string, mode: number): Promise<NodeJS.ErrnoException | undefined> {
  try {
    await mkdir(path, { mode });
    return undefined;
  } catch (error) {
    return error as NodeJS.ErrnoException;
  }
}
