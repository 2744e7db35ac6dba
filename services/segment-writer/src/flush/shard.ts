import { OpenSegment, type ClosedSegment } from "../segment/open-segment.ts";
import type { ShardState } from "./plan-flush.ts";

/**
 * A shard's open segment (the one that collects new pushes), and enough about its earlier segments
 * to decide when to flush.
 */
export class Shard {
  readonly id: number;
  #open: OpenSegment | undefined;
  #lastClosedAtMs: number | undefined;
  #buildingCount = 0;
  /** The time at which the pending flush timer will fire, so that we don't set it twice. */
  timerAtMs: number | undefined;

  constructor(id: number) {
    this.id = id;
  }

  /** Returns the shard's open segment, creating it if necessary. */
  openSegment(nowMs: number): OpenSegment {
    return (this.#open ??= new OpenSegment(this.id, nowMs));
  }

  /**
   * Closes and returns the open segment, if there is one. The caller must call {@link buildEnded}
   * once that segment's build (its encoding as a block) has finished or failed.
   */
  close(nowMs: number): ClosedSegment | undefined {
    const closed = this.#open?.close();
    if (!closed) return undefined;
    this.#open = undefined;
    this.#lastClosedAtMs = nowMs;
    this.#buildingCount++;
    return closed;
  }

  buildEnded(): void {
    this.#buildingCount--;
  }

  state(writer: Pick<ShardState, "isDraining" | "earlyFlushAtMs">): ShardState {
    return {
      openedAtMs: this.#open?.openedAtMs,
      bufferedBytes: this.#open?.sizeBytes ?? 0,
      batchCount: this.#open?.batchCount ?? 0,
      largestPushBytes: this.#open?.largestPushBytes ?? 0,
      lastClosedAtMs: this.#lastClosedAtMs,
      isBuilding: this.#buildingCount > 0,
      ...writer,
    };
  }

  /**
   * Returns whether the shard has been idle long enough to be discarded. At that point, a newly
   * created `Shard` would make exactly the same flush decisions.
   */
  isRemovable(nowMs: number, longestDurationMs: number): boolean {
    if (this.#open || this.#buildingCount > 0) return false;
    return this.#lastClosedAtMs === undefined || this.#lastClosedAtMs + longestDurationMs <= nowMs;
  }
}
