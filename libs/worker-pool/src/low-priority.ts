import { getPriority, platform, setPriority } from "node:os";
import { isMainThread } from "node:worker_threads";

/**
 * Lowers the priority of the calling worker thread. This is a no-op on the main thread. It is also
 * a no-op on non-Linux systems, where `setPriority()` would affect the whole process.
 *
 * @param niceness - the nice value, from 0 to 19. A thread that already has a lower priority is
 *   left unchanged.
 */
export function lowerThreadPriority(niceness: number): void {
  if (isMainThread || platform() !== "linux" || getPriority() >= niceness) return;
  setPriority(niceness);
}
