import { type Subsample, type DatasetMeta, samplesCostMs } from "@hearth/block";
import type { RowColumns } from "@hearth/profile";
import type { LeafRequest } from "./leaf-request.ts";

/** Says which samples of a dataset an estimate reads. */
export interface Sampling {
  /**
   * A stored subset of the dataset's samples, narrowed to the selected profile types. Without a
   * subsample, all samples are read, and a subset is drawn from them.
   */
  readonly subsample: Subsample | undefined;
  /** The most that one retained sample stands for, in the unit of the values. */
  readonly samplingInterval: number;
}

/**
 * The errors of a subsample's rows largely cancel out if all rows are read. They do so less if the
 * range covers only part of the dataset, so we then divide the largest allowed sampling interval by
 * this factor. See docs/internals/long-ranges.md#subsamples.
 */
const PARTIAL_READ_DIVISOR = 3;
/**
 * If a dataset has no suitable subsample, we draw one while reading it, with the largest allowed
 * sampling interval divided by this factor. Each row's samples are drawn independently then, so
 * nothing balances the rows' errors. More samples make up for that, and cost little once all
 * samples have been decoded.
 */
const ON_THE_FLY_DIVISOR = 16;

interface DatasetSelection {
  readonly meta: DatasetMeta;
  readonly isRollup: boolean;
  readonly rows: RowColumns;
  /** There must be at least one selected row. */
  readonly selected: Uint32Array;
}

/**
 * Predicts the cost of each subsample of a dataset and chooses one, for dry runs and real reads.
 */
export class SubsampleChoice {
  /** The times of the first and last selected profile. */
  firstMs = Infinity;
  lastMs = -Infinity;
  readonly exactCostMs: number;
  readonly #options: readonly (Sampling & { readonly costMs: number })[];
  readonly #isRollup: boolean;
  readonly #intervalDivisor: number;

  /** @param subsamples - the finest first. */
  constructor(
    subsamples: readonly Subsample[],
    { meta, isRollup, rows, selected }: DatasetSelection,
    request: LeafRequest,
  ) {
    const { startMs, endMs } = request.proration ?? request;
    for (const row of selected) {
      this.firstMs = Math.min(this.firstMs, (rows.firstTimeMs ?? rows.timeMs)[row]!);
      this.lastMs = Math.max(this.lastMs, rows.timeMs[row]!);
    }
    this.#isRollup = isRollup;
    const isPartial =
      meta.minTimeMs < startMs ||
      meta.maxTimeMs > endMs ||
      request.downsampling?.rolledUp.some(
        (span) => span.startMs <= meta.maxTimeMs && span.endMs > meta.minTimeMs,
      );
    // Each step of a chart covers only part of a dataset, so the ends of the range are no
    // different.
    const isChart = request.queries.some((query) => query.case === "timeSeries");
    this.#intervalDivisor = isPartial && !isRollup && !isChart ? PARTIAL_READ_DIVISOR : 1;

    const share = selected.length / rows.count;
    const timeShare = Math.min(1, (this.lastMs + 1 - this.firstMs) / (meta.maxTimeMs + 1 - meta.minTimeMs));
    // An exact result reads only the pages of the selected time, but all symbols of the dataset. In
    // place of a rollup, it reads only the blocks of that time, and so saves on symbols too.
    this.exactCostMs = isRollup
      ? timeShare * samplesCostMs(meta, Math.min(1, share / timeShare))
      : samplesCostMs({ ...meta, sampleCount: timeShare * meta.sampleCount }, share);

    this.#options = subsamples.map((whole) => {
      const types = whole.types.filter(
        ({ firstRow, endRow }) => endRow > selected[0]! && firstRow <= selected.at(-1)!,
      );
      const subsample = { ...whole, types };
      return {
        subsample,
        samplingInterval: Math.max(...types.map(({ samplingInterval }) => samplingInterval)),
        costMs: samplesCostMs(sizeOfSubsample(subsample), share),
      };
    });
  }

  /**
   * The smallest sampling interval that the dataset can give. It is infinite for a rollup (a
   * downsampled copy of blocks) that has no subsample.
   */
  get finestSamplingInterval(): number {
    return this.#isRollup ? (this.#options[0]?.samplingInterval ?? Infinity) : 0;
  }

  /** Returns the cheapest option with at most this sampling interval, or else the finest. */
  choose(maxSamplingInterval: number): Sampling & { readonly costMs: number } {
    const limit = Math.max(this.finestSamplingInterval, maxSamplingInterval / this.#intervalDivisor);
    const stored = this.#options.findLast(({ samplingInterval }) => samplingInterval <= limit);
    return (
      stored ?? {
        subsample: undefined,
        samplingInterval: maxSamplingInterval / ON_THE_FLY_DIVISOR,
        costMs: this.exactCostMs,
      }
    );
  }
}

export function sizeOfSubsample({
  stacktraceCount,
  symbols,
  types,
}: Subsample): Parameters<typeof samplesCostMs>[0] {
  return {
    stacktraceCount,
    sampleCount: types.reduce((sum, { entryCount }) => sum + entryCount, 0),
    symbolBytes: symbols.reduce((sum, { rawSizeBytes }) => sum + rawSizeBytes, 0),
  };
}
