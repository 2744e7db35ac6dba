import { mkdir, rename, rm, stat, writeFile } from "node:fs/promises";
import { dirname } from "node:path";
import { FailedPreconditionError } from "@hearth/errors";

/**
 * Replaces a file in one step, so that a build never reads half of it.
 *
 * @throws {FailedPreconditionError} if the file cannot be written.
 */
export async function saveFile(path: string, content: Uint8Array, pid: number): Promise<void> {
  const draft = `${path}.${pid}.tmp`;
  try {
    // A device or a pipe, such as /dev/stdout, must be written instead of replaced.
    if ((await stat(path).catch(() => undefined))?.isFile() === false) return await writeFile(path, content);
    await mkdir(dirname(path), { recursive: true });
    await writeFile(draft, content);
    await rename(draft, path);
  } catch (cause) {
    await rm(draft, { force: true }).catch(() => undefined);
    throw cannotWrite(path, cause);
  }
}

export function cannotWrite(path: string, cause: unknown): Error {
  const [reason] = (cause as Error).message.split(",");
  return new FailedPreconditionError(`cannot write ${path}: ${reason}`, { cause });
}
