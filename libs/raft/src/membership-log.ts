import { invariant } from "@hearth/errors";

import type { Membership } from "./membership.ts";

interface IndexedMembership {
  readonly index: number;
  readonly membership: Membership;
}

/**
 * Tracks the membership configurations in the log. The latest configuration is always in effect,
 * even if it is not committed yet. If its entry is truncated from the log, the previous
 * configuration applies again (Raft §6).
 */
export class MembershipLog {
  /**
   * The configurations, sorted by log index. The first element is the configuration at the start of
   * the log, which comes from a snapshot or from the initial bootstrap.
   */
  #placed: IndexedMembership[];

  constructor(index: number, membership: Membership) {
    this.#placed = [{ index, membership }];
  }

  get current(): Membership {
    return this.#placed.at(-1)!.membership;
  }

  /** Index of the entry that contains the current configuration. */
  get currentIndex(): number {
    return this.#placed.at(-1)!.index;
  }

  push(index: number, membership: Membership): void {
    invariant(index > this.currentIndex, `configurations must be added in log order: index=${index}`);
    this.#placed.push({ index, membership });
  }

  /**
   * Removes all configurations at or after `index`.
   *
   * @returns whether the current configuration changed.
   */
  truncateFrom(index: number): boolean {
    const count = this.#placed.length;
    while (this.#placed.length > 1 && this.currentIndex >= index) this.#placed.pop();
    return this.#placed.length < count;
  }

  /** Returns the configuration that is in effect as of entry `index`. */
  at(index: number): Membership {
    return (this.#placed.findLast((placed) => placed.index <= index) ?? this.#placed[0]!).membership;
  }

  /** Drops the configurations that were superseded at or before `index`. */
  compactTo(index: number): void {
    const keepFrom = this.#placed.findLastIndex((placed) => placed.index <= index);
    if (keepFrom > 0) this.#placed = this.#placed.slice(keepFrom);
  }

  reset(index: number, membership: Membership): void {
    this.#placed = [{ index, membership }];
  }
}
