import type { StoredSection } from "../dataset-reader.ts";
import type { PlannedPart } from "./plan-merge.ts";
import type { SourceReader } from "./source-reader.ts";

/** The outcome of reading one dataset from a source block. */
export type PartRead =
  | { readonly type: "read"; readonly sections: readonly StoredSection[] }
  | { readonly type: "failed"; readonly error: unknown };

/**
 * Reads the source datasets ("parts") of a merge in order, prefetching the next few. Prefetched
 * datasets stay compressed to save memory.
 */
export class PartReads {
  readonly #parts: Iterator<PlannedPart>;
  readonly #readers: ReadonlyMap<string, SourceReader>;
  readonly #signal: AbortSignal;
  /**
   * The queue of reads that have been started but not yet consumed by {@link next}. It only becomes
   * empty once all parts have been consumed.
   */
  readonly #started: Promise<PartRead>[] = [];

  /**
   * Creates the reader and immediately starts prefetching the first source datasets in `parts`.
   *
   * @param options.maxReads - the number of datasets to read concurrently, at least 1.
   */
  constructor(
    parts: readonly PlannedPart[],
    readers: ReadonlyMap<string, SourceReader>,
    { maxReads, signal }: { maxReads: number; signal: AbortSignal },
  ) {
    this.#parts = parts[Symbol.iterator]();
    this.#readers = readers;
    this.#signal = signal;
    for (let i = 0; i < maxReads; i++) this.#start();
  }

  /**
   * Returns the result of reading the next part. A failed read is reported in the result, so the
   * promise never rejects. Call this method at most once per part.
   */
  async next(): Promise<PartRead> {
    const read = await this.#started.shift()!;
    this.#start();
    return read;
  }

  #start(): void {
    const { value: part, done } = this.#parts.next();
    if (!done) this.#started.push(this.#read(part));
  }

  async #read({ block, dataset }: PlannedPart): Promise<PartRead> {
    try {
      return { type: "read", sections: await this.#readers.get(block)!.fetch(dataset, this.#signal) };
    } catch (error) {
      return { type: "failed", error };
    }
  }
}
