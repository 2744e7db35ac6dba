/** The delay is derived from this many recent reads. */
const WINDOW_READS = 256;
/** The delay is computed anew after this many reads, and not before the first of them. */
const READS_PER_UPDATE = 32;
/** About one read in twenty is sent twice. Source: Dean and Barroso, "The Tail at Scale" (2013). */
const PERCENTILE = 0.95;
/** If all reads take about the same time, a second attempt cannot overtake the first. */
const MIN_MEDIAN_FACTOR = 2;
/** Shorter delays come from pauses of our own process, which a second attempt does not avoid. */
const MIN_DELAY_MS = 20;

/** Learns from the latencies of recent reads when a read is slow enough to be sent again. */
export class HedgeDelay {
  readonly #latenciesMs = new Float64Array(WINDOW_READS);
  #readCount = 0;
  #ms: number;

  /** @param initialMs - the delay until enough reads have been measured. */
  constructor(initialMs: number) {
    this.#ms = initialMs;
  }

  get ms(): number {
    return this.#ms;
  }

  /**
   * @param latencyMs - counts from the first attempt. The time of the second alone would hide the
   *   slow reads, and the delay would keep falling.
   */
  observe(latencyMs: number): void {
    this.#latenciesMs[this.#readCount++ % WINDOW_READS] = latencyMs;
    if (this.#readCount % READS_PER_UPDATE !== 0) return;
    const sorted = this.#latenciesMs.slice(0, this.#readCount).sort();
    const at = (share: number): number => sorted[Math.floor(share * sorted.length)]!;
    this.#ms = Math.max(at(PERCENTILE), MIN_MEDIAN_FACTOR * at(0.5), MIN_DELAY_MS);
  }
}
