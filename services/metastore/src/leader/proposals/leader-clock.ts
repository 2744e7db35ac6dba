import type { Clock } from "@hearth/runtime";
import type { CommandEnvelope } from "../../state/command-codec.ts";
import type { Now } from "../../block-index/now.ts";

/**
 * Tells the leader the log time, the clock on which leases and other waits are measured. It
 * continues from the last command at the pace of the monotonic clock, so a wrong wall clock can
 * neither cut a wait short nor prolong it. Time without a leader does not count. A new log starts
 * at 0.
 */
export class LeaderClock {
  readonly #clock: Pick<Clock, "monotonicMs" | "nowMs">;
  /** The log time minus the monotonic time, and the term for which that holds. */
  #base: { readonly term: number; readonly offsetMs: number } | undefined;

  constructor(clock: Pick<Clock, "monotonicMs" | "nowMs">) {
    this.#clock = clock;
  }

  /** @param appliedMs - the log time of the last applied command, or 0 if there is none. */
  now(term: number, appliedMs: number): Now {
    const monotonicMs = Math.floor(this.#clock.monotonicMs());
    const wallMs = Math.floor(this.#clock.nowMs());
    // A new leader may still be applying the commands of the previous one.
    if (this.#base?.term !== term || monotonicMs + this.#base.offsetMs < appliedMs)
      this.#base = { term, offsetMs: appliedMs - monotonicMs };
    return { logMs: monotonicMs + this.#base.offsetMs, wallMs };
  }
}

export function envelopeAt({ logMs, wallMs }: Now, version: number): CommandEnvelope {
  return { version, stampNanos: BigInt(logMs) * 1_000_000n, clockOffsetMs: wallMs - logMs };
}
