import type { StoredSection } from "../dataset-reader.ts";
import type { SourceDataset } from "./plan-merge.ts";
import type { SourceReader } from "./source-reader.ts";

/** The outcome of reading one dataset from a source block. */
export type SourceDatasetRead =
  | { readonly type: "read"; readonly sections: readonly StoredSection[] }
  | { readonly type: "failed"; readonly error: unknown };

/**
 * Reads the source datasets of a merge in order, prefetching the next few. Prefetched
 * datasets stay compressed to save memory.
 */
export class SourceDatasetReads {
  readonly #datasets: Iterator<SourceDataset>;
  readonly #readers: ReadonlyMap<string, SourceReader>;
  readonly #signal: AbortSignal;
  /**
   * The queue of reads that have been started but not yet consumed by {@link next}. It only becomes
   * empty once all datasets have been consumed.
   */
  readonly #started: Promise<SourceDatasetRead>[] = [];

  /**
   * Creates the reader and immediately starts prefetching the first of `datasets`.
   *
   * @param options.maxReads - the number of datasets to read concurrently, at least 1.
   */
  constructor(
    datasets: readonly SourceDataset[],
    readers: ReadonlyMap<string, SourceReader>,
    { maxReads, signal }: { maxReads: number; signal: AbortSignal },
  ) {
    this.#datasets = datasets[Symbol.iterator]();
    this.#readers = readers;
    this.#signal = signal;
    for (let i = 0; i < maxReads; i++) this.#start();
  }

  /**
   * Returns the result of reading the next dataset. A failed read is reported in the result, so the
   * promise never rejects. Call this method at most once per dataset.
   */
  async next(): Promise<SourceDatasetRead> {
    const read = await this.#started.shift()!;
    this.#start();
    return read;
  }

  #start(): void {
    const { value: dataset, done } = this.#datasets.next();
    if (!done) this.#started.push(this.#read(dataset));
  }

  async #read({ block, dataset }: SourceDataset): Promise<SourceDatasetRead> {
    try {
      return { type: "read", sections: await this.#readers.get(block)!.fetch(dataset, this.#signal) };
    } catch (error) {
      return { type: "failed", error };
    }
  }
}
