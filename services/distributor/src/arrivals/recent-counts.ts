interface Count {
  readonly startMs: number;
  /** Why the profiles were dropped or rejected, or "" if they were accepted. */
  readonly reason: string;
  profileCount: number;
}

const STEP_COUNT = 60;
const COUNT_BYTES = 80;

/** Counts profiles by reason in the last 60 intervals of `stepMs`, including the current one. */
export class RecentCounts {
  readonly #stepMs: number;
  #counts: Count[] = [];

  constructor(stepMs: number) {
    this.#stepMs = stepMs;
  }

  get sizeBytes(): number {
    return this.#counts.length * COUNT_BYTES;
  }

  add({ reason, profileCount }: Omit<Count, "startMs">, nowMs: number): void {
    const startMs = nowMs - (nowMs % this.#stepMs);
    const current = this.#counts.findLast((count) => count.startMs === startMs && count.reason === reason);
    if (current) current.profileCount += profileCount;
    else this.#counts = [...this.read(nowMs), { startMs, reason, profileCount }];
  }

  /** Drops the intervals that had started by `timeMs`. */
  forgetUntil(timeMs: number): void {
    this.#counts = this.#counts.filter(({ startMs }) => startMs > timeMs);
  }

  read(nowMs: number): Readonly<Count>[] {
    return this.#counts.filter(
      ({ startMs }) => startMs <= nowMs && nowMs - startMs < STEP_COUNT * this.#stepMs,
    );
  }
}
