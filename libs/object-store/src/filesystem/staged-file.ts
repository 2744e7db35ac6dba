/**
 * Each object is first written to a temporary ("staged") file named `{host}.{pid}.{random}`. A
 * crash can leave such files behind, so on startup we remove any staged file whose writer is no
 * longer running. If we mistakenly remove a file that is still being written, no acknowledged data
 * is lost, because the writer's `put` simply fails.
 */

/**
 * Information about the current process and host, used to decide whether a staged file has been
 * abandoned.
 */
export interface StagingObserver {
  readonly host: string;
  readonly pid: number;
  /** The time at which this process started, in Unix milliseconds. */
  readonly processStartMs: number;
  readonly nowMs: number;
  /** Returns whether a process with the given PID is running on this host. */
  readonly isRunning: (pid: number) => boolean;
}

/**
 * A staged file older than this is considered abandoned, because no write takes nearly that long.
 * We need this rule for files written by other hosts, since we cannot check whether a process on
 * another host is still running.
 */
const MAX_AGE_MS = 3_600_000;

/**
 * Returns the name for a new staged file.
 *
 * @param random - random bytes that make the name unique among the writes of one process.
 */
export function stagedFileName(owner: { host: string; pid: number }, random: Uint8Array): string {
  return `${owner.host}.${owner.pid}.${Buffer.from(random).toString("hex")}`;
}

/**
 * Returns whether a staged file was left behind by a process that is no longer running.
 *
 * @param modifiedMs - the file's last modification time.
 */
export function isAbandoned(name: string, modifiedMs: number, observer: StagingObserver): boolean {
  if (observer.nowMs - modifiedMs > MAX_AGE_MS) return true;
  const [, host, pidText] = /^(.*)\.([0-9]+)\.[0-9a-f]+$/.exec(name) ?? [];
  if (host !== observer.host || pidText === undefined) return false;
  const pid = Number(pidText);
  // A restarted container often gets the same PID as before. A file with our PID is therefore
  // abandoned if it was last modified before this process started.
  if (pid === observer.pid) return modifiedMs < observer.processStartMs;
  return !observer.isRunning(pid);
}
