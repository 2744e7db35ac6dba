/**
 * Predicts the peak memory of a merge from the metadata of its sources. A merge works on one
 * service at a time, and its samples only pass through. What counts is therefore the symbols,
 * series and rows of the largest service.
 *
 * The metadata cannot tell which symbols the sources have in common, so we assume none (except for
 * segments). Rewriting the output is then never predicted to need more memory than the merge that
 * wrote it.
 *
 * The metastore sizes jobs by this prediction, so a change needs a new version of its replicated
 * state. docs/internals/compaction.md has the measurements behind the numbers.
 */
import type { DatasetCounts } from "../codec/dataset-payload.ts";
import { isReadWhole } from "./source-reader.ts";
import { finestRetainedCount } from "../subsamples/write-subsamples.ts";
import type { BlockKind } from "../block-kind.ts";

/** The sizes of a source block, from which the memory of a merge is predicted. */
export interface SourceCounts {
  readonly kind: BlockKind;
  readonly sizeBytes: number;
  readonly datasets: readonly ServiceCounts[];
}

export interface ServiceCounts extends DatasetCounts {
  readonly tenant: string;
  readonly service: string;
}

type Totals = Omit<ServiceCounts, "tenant" | "service">;

/** The pages being read and written, the values waiting to be summed, and the output's start. */
const FIXED_BYTES = 48 << 20;
const BYTES_PER_STACKTRACE = 68;
const BYTES_PER_SYMBOL_BYTE = 7;
const BYTES_PER_SERIES = 2_400;
const BYTES_PER_ROW = 330;
/**
 * The output's largest subsample (a random selection of its samples) is held until the end. Making
 * smaller ones from it reuses the memory of the hash tables.
 */
const BYTES_PER_RETAINED_SAMPLE = 24;

/**
 * The profiles in segments repeat most of each other's symbols and series. Assuming that they share
 * none would make jobs many times too small, so we count only these fractions.
 */
const SEGMENT_SHARES = { stacktraces: 1 / 4, series: 1 / 4, symbols: 1 / 16 };
const WHOLE_SHARES = { stacktraces: 1, series: 1, symbols: 1 };

const NOTHING: Totals = {
  stacktraceCount: 0,
  symbolBytes: 0,
  seriesCount: 0,
  rowCount: 0,
  sampleCount: 0,
};

/** The predicted memory of any kind of merge, as its sources are added one by one. */
export class MergeMemory {
  readonly #services = new Map<string, Totals>();
  #largestServiceBytes = 0;
  #wholeBlockBytes = 0;

  get bytes(): number {
    return FIXED_BYTES + this.#wholeBlockBytes + Math.ceil(this.#largestServiceBytes);
  }

  /** The part of {@link bytes} for the largest service, which also makes the longest step. */
  get largestServiceBytes(): number {
    return this.#largestServiceBytes;
  }

  add(source: SourceCounts): this {
    if (isReadWhole(source)) this.#wholeBlockBytes += source.sizeBytes;
    const shares = source.kind.type === "segment" ? SEGMENT_SHARES : WHOLE_SHARES;
    for (const dataset of source.datasets) {
      const key = `${dataset.tenant}/${dataset.service}`;
      const before = this.#services.get(key) ?? NOTHING;
      const totals = {
        stacktraceCount: before.stacktraceCount + dataset.stacktraceCount * shares.stacktraces,
        symbolBytes: before.symbolBytes + dataset.symbolBytes * shares.symbols,
        seriesCount: before.seriesCount + dataset.seriesCount * shares.series,
        rowCount: before.rowCount + dataset.rowCount,
        sampleCount: before.sampleCount + dataset.sampleCount,
      };
      this.#services.set(key, totals);
      this.#largestServiceBytes = Math.max(this.#largestServiceBytes, bytesOf(totals));
    }
    return this;
  }
}

function bytesOf(totals: Totals): number {
  return (
    BYTES_PER_STACKTRACE * totals.stacktraceCount +
    BYTES_PER_RETAINED_SAMPLE * finestRetainedCount(totals.sampleCount) +
    BYTES_PER_SYMBOL_BYTE * totals.symbolBytes +
    BYTES_PER_SERIES * totals.seriesCount +
    BYTES_PER_ROW * totals.rowCount
  );
}
