import type { Clock } from "@hearth/runtime";
import type { MatchingBlock } from "../../state/metadata-query.ts";

/** From this many segments on, the requests to the bucket dominate the time of a query. */
const MANY_SEGMENTS = 20;
const REPORT_INTERVAL_MS = 10_000;

/** Notices queries that have to read many segments, and reports them at a limited rate. */
export class SegmentReads {
  readonly #clock: Pick<Clock, "monotonicMs">;
  readonly #report: () => void;
  #nextReportMs = -Infinity;

  constructor(clock: Pick<Clock, "monotonicMs">, report: () => void) {
    this.#clock = clock;
    this.#report = report;
  }

  /** Takes note of the blocks that one query is about to read. */
  note(blocks: readonly Pick<MatchingBlock, "kind">[]): void {
    const nowMs = this.#clock.monotonicMs();
    if (nowMs < this.#nextReportMs) return;
    if (blocks.filter(({ kind }) => kind.type === "segment").length < MANY_SEGMENTS) return;
    this.#nextReportMs = nowMs + REPORT_INTERVAL_MS;
    this.#report();
  }
}
