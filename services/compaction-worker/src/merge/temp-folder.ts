/**
 * Manages this process's temporary files, inside a parent folder that may be shared with other
 * processes. Files left behind by a crash are removed by the next process that starts on the same
 * machine.
 */
import { readdir, rm, stat } from "node:fs/promises";
import { hostname } from "node:os";
import { join } from "node:path";
import type { Random } from "@hearth/runtime";
import { UnavailableError } from "@hearth/errors";

const PREFIX = "hearth-compaction";

/**
 * The folder for this process's temporary files. Disposing of this object removes the folder and
 * its contents.
 */
export class TempFolder implements AsyncDisposable {
  readonly #parent: string;
  readonly #path: string;

  constructor(parent: string, deps: { readonly random: Random }) {
    const suffix = Buffer.alloc(8);
    // oxlint-disable-next-line unicorn/no-array-fill-with-reference-type -- not an array's fill
    deps.random.fill(suffix);
    this.#parent = parent;
    this.#path = join(parent, [PREFIX, hostname(), process.pid, suffix.toString("hex")].join("@"));
  }

  /** Returns the path of a subfolder of this process's folder. The subfolder is not created. */
  folder(name: string): string {
    return join(this.#path, name);
  }

  /**
   * Removes the folders left behind by processes that are no longer running.
   *
   * @returns the number of folders removed, which is 0 if the parent folder does not exist.
   */
  async removeAbandoned(): Promise<number> {
    const names = await readdir(this.#parent).catch((): string[] => []);
    let count = 0;
    for (const name of names) {
      if (!(await isAbandoned(name, join(this.#parent, name)))) continue;
      await rm(join(this.#parent, name), { recursive: true, force: true });
      count++;
    }
    return count;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await rm(this.#path, { recursive: true, force: true });
  }
}

/**
 * Wraps an I/O error on a temporary file in an `UnavailableError`. Such an error means that the
 * local disk is full or broken, not that the blocks are bad, so the job may succeed later or on
 * another worker.
 */
export function tempFileError(error: unknown): UnavailableError {
  const { code } = error as NodeJS.ErrnoException;
  return new UnavailableError(`cannot use a temporary file: errno=${code}`, { cause: error });
}

/**
 * Returns whether the process that created the folder has exited. A folder with our own PID is not
 * necessarily ours, because a restarted container often gets the same PID again. We treat such a
 * folder as abandoned if it was last modified before this process started.
 */
async function isAbandoned(name: string, path: string): Promise<boolean> {
  const [prefix, host, pid] = name.split("@");
  if (prefix !== PREFIX || host !== hostname()) return false;
  if (Number(pid) !== process.pid) return !isRunning(Number(pid));
  const info = await stat(path).catch(() => undefined);
  return info !== undefined && info.mtimeMs < performance.timeOrigin;
}

function isRunning(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code !== "ESRCH";
  }
}
