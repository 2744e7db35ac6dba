/**
 * The index must fit into the memory of each node. At its limit, the leader rejects new segments,
 * and everything that can shrink the index keeps working. Acknowledged blocks are never rejected,
 * so the index can still grow. Well beyond the limit, the node stops before it runs out of memory.
 *
 * Nodes may have different limits, so a limit must never change the result of a command.
 */
import { atOnce, type Clock, TimeSlicer } from "@hearth/runtime";
import type { Logger } from "@hearth/telemetry";
import type { BlockIndex } from "./block-index.ts";

/**
 * The index's share of the memory. A follower that receives a snapshot briefly has two indexes, and
 * the rest of the process needs memory too.
 */
const MEMORY_SHARE = 1 / 3;
/** The node stops when the index reaches this multiple of its limit. */
const STOP_FACTOR = 1.25;
/** Measuring visits all partitions, so it waits for this many bytes of commands or snapshots. */
const MEASURE_BYTES = 128 * 1024;
const VACUUM_INTERVAL_MS = 30_000;

const RAISE = "raise the metastore's memory limit (-memory-limit, and that of its container or machine)";
const RUNBOOK = "docs/operations/runbooks.md#hearthindexnearlimit";

export class IndexLimit {
  readonly limitBytes: number;
  /** The size of the index when it was last measured. */
  #sizeBytes = 0;
  #unmeasuredBytes = 0;

  constructor(memoryBytes = Infinity) {
    this.limitBytes = Math.floor(memoryBytes * MEMORY_SHARE);
  }

  /** The reason to reject new segments, or undefined if there is room for them. */
  get rejection(): string | undefined {
    if (this.#sizeBytes < this.limitBytes) return undefined;
    return `the metastore's index is full: ${this.#facts}; ${RAISE}, or delete old profiles (${RUNBOOK})`;
  }

  /**
   * Returns the reason why the node must stop instead of adding `inputBytes` to the index, if any.
   */
  reasonToStop(index: BlockIndex, inputBytes: number): string | undefined {
    if ((this.#unmeasuredBytes += inputBytes) < MEASURE_BYTES) return undefined;
    const stopBytes = STOP_FACTOR * this.limitBytes;
    if (this.#measure(index) < stopBytes) return undefined;
    atOnce(index.vacuum());
    if (this.#measure(index) < stopBytes) return undefined;
    return `the metastore's index does not fit into memory: ${this.#facts}; nothing is lost, ${RAISE} and start it again (${RUNBOOK})`;
  }

  /**
   * Regularly frees what removed blocks have left in the index, and reports if it is still full.
   */
  async watchUntil(
    index: () => BlockIndex,
    { clock, logger }: { readonly clock: Clock; readonly logger: Logger },
    stop: AbortSignal,
  ): Promise<void> {
    for (;;) {
      await new TimeSlicer(clock).finish(index().vacuum(), stop);
      this.#measure(index());
      if (this.rejection) logger.error("new profiles are rejected", { problem: this.rejection });
      await clock.sleep(VACUUM_INTERVAL_MS, stop);
    }
  }

  get #facts(): string {
    return `used_bytes=${this.#sizeBytes} limit_bytes=${this.limitBytes}`;
  }

  #measure(index: BlockIndex): number {
    this.#unmeasuredBytes = 0;
    return (this.#sizeBytes = index.sizeBytes);
  }
}
