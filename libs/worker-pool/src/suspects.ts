import { ResourceExhaustedError } from "@hearth/errors";
import { RecentMap } from "@hearth/runtime";

/** How long an owner stays a suspect after its work has cost a thread. */
export const SUSPECT_MS = 5 * 60_000;
/** How long a suspect's work is refused after it has cost another thread. */
export const PAUSE_MS = 10_000;
const MEMORY_BYTES = 2 ** 20;
const ENTRY_BYTES = 50;

/** The owners whose work has recently stalled or killed a thread. Pools keep them apart. */
export class Suspects {
  readonly #owners = new RecentMap<string, { sinceMs: number; isRepeated: boolean }>(MEMORY_BYTES);

  /** Work without a single owner is never suspected, because it is everybody's. */
  add(owner: string, nowMs: number): void {
    if (owner !== "")
      this.#owners.set(owner, { sinceMs: nowMs, isRepeated: this.has(owner, nowMs) }, ENTRY_BYTES);
  }

  has(owner: string, nowMs: number): boolean {
    return nowMs < (this.#owners.get(owner)?.sinceMs ?? -Infinity) + SUSPECT_MS;
  }

  /**
   * Starting a thread takes time and memory from everybody, so nobody may cause that in a loop.
   *
   * @throws {ResourceExhaustedError} if the owner's work is paused.
   */
  throwIfPaused(owner: string, nowMs: number): void {
    const { sinceMs = 0, isRepeated = false } = this.#owners.get(owner) ?? {};
    if (!isRepeated || nowMs >= sinceMs + PAUSE_MS) return;
    throw new ResourceExhaustedError(
      {
        reason: "overloaded",
        problem: `this tenant's work is paused for ${PAUSE_MS / 1000}s, because it keeps stalling threads (-thread-stall-limit) or filling the memory (-memory-limit)`,
        remedy: "retry, and send or ask for less at once",
      },
      { retryAfterMs: Math.ceil(sinceMs + PAUSE_MS - nowMs) },
    );
  }
}
