import { RecentMap } from "@hearth/runtime";

/** How long an owner stays a suspect after its work has cost a thread. */
export const SUSPECT_MS = 5 * 60_000;
const MEMORY_BYTES = 2 ** 20;

/** The owners whose work has recently stalled or killed a thread. Pools keep them apart. */
export class Suspects {
  readonly #untilMs = new RecentMap<string, number>(MEMORY_BYTES);

  /** Work without a single owner is never suspected, because it is everybody's. */
  add(owner: string, nowMs: number): void {
    if (owner !== "") this.#untilMs.set(owner, nowMs + SUSPECT_MS, 8);
  }

  has(owner: string, nowMs: number): boolean {
    return nowMs < (this.#untilMs.get(owner) ?? -Infinity);
  }
}
