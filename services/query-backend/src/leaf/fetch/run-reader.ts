import type { RangeReader } from "@hearth/block";
import { SharedLoads } from "./shared-loads.ts";

/**
 * A contiguous byte range of an object that is fetched in a single request. It usually spans
 * several sections.
 */
export interface Run {
  readonly offset: number;
  readonly end: number;
}

/**
 * The largest gap between two sections that can still be fetched in one request. Sections that are
 * further apart are fetched separately.
 */
const MAX_GAP_BYTES = 64 * 1024;
/**
 * The maximum size of a run (a byte range fetched in one request) that combines several sections. A
 * run that holds just one section may be larger.
 */
const MAX_RUN_BYTES = 512 * 1024;
/**
 * The maximum amount of memory that a leaf may use to buffer fetched byte ranges (see {@link Run}).
 * All of the leaf's blocks share this limit.
 */
const MAX_LEAF_RUN_BYTES = 16 * 1024 * 1024;

/**
 * Tracks how much memory a query leaf has left for buffering the byte ranges that it fetches (see
 * {@link Run}).
 */
export class RunBudget {
  readonly #totalBytes: number;
  #leftBytes: number;

  constructor(totalBytes = MAX_LEAF_RUN_BYTES) {
    this.#totalBytes = totalBytes;
    this.#leftBytes = totalBytes;
  }

  get isHalfFree(): boolean {
    return 2 * this.#leftBytes > this.#totalBytes;
  }

  /**
   * Reserves `bytes` from the budget. If the remaining budget is too small, returns false and
   * reserves nothing.
   */
  take(bytes: number): boolean {
    if (bytes > this.#leftBytes) return false;
    this.#leftBytes -= bytes;
    return true;
  }

  release(bytes: number): void {
    this.#leftBytes += bytes;
  }
}

/** Coalesces nearby sections into runs, and returns the runs sorted by offset. */
export function runsOf(sections: readonly { readonly offset: number; readonly sizeBytes: number }[]): Run[] {
  const runs: Run[] = [];
  for (const { offset, sizeBytes } of sections.toSorted((a, b) => a.offset - b.offset)) {
    const last = runs.at(-1);
    const end = offset + sizeBytes;
    const isNear =
      last !== undefined && offset - last.end <= MAX_GAP_BYTES && end - last.offset <= MAX_RUN_BYTES;
    if (isNear) runs[runs.length - 1] = { offset: last.offset, end };
    else runs.push({ offset, end });
  }
  return runs;
}

/**
 * Reads the sections of a block using as few object storage requests as possible.
 *
 * Callers ask for sections one at a time, because each section determines whether the next is
 * needed. Sending a request for every section would be expensive: a round trip takes about ten
 * milliseconds, which is long enough to transfer half a megabyte. The first read therefore fetches
 * and buffers a whole run of neighboring sections, and later reads are served from that buffer.
 */
export class RunReader implements RangeReader {
  readonly #reader: RangeReader;
  readonly #wantedRuns: () => readonly Run[];
  readonly #budget: RunBudget;
  readonly #held = new Map<Run, Uint8Array>();
  readonly #loads = new SharedLoads<Run, Uint8Array | undefined>();
  #runs: readonly Run[] | undefined;
  #isPrefetched = false;
  #fetchedBytes = 0;

  /**
   * Wraps `reader` so that reads of nearby sections are combined into one request.
   *
   * @param wantedRuns - returns the byte ranges that are likely to be needed. It is called once, on
   *   the first read.
   */
  constructor(reader: RangeReader, wantedRuns: () => readonly Run[], budget: RunBudget) {
    this.#reader = reader;
    this.#wantedRuns = wantedRuns;
    this.#budget = budget;
  }

  /** The number of bytes requested from object storage so far. */
  get fetchedBytes(): number {
    return this.#fetchedBytes;
  }

  /** A reader that bypasses the buffers and always fetches from object storage. */
  readonly direct: RangeReader = { read: (offset, length, signal) => this.#fetch(offset, length, signal) };

  async read(offset: number, length: number, signal: AbortSignal): Promise<Uint8Array> {
    this.#runs ??= this.#wantedRuns();
    const run = this.#runs.find((one) => one.offset <= offset && offset + length <= one.end);
    const isWhole = run?.offset === offset && run.end === offset + length;
    if (!run || (isWhole && !this.#isPrefetched)) return this.#fetch(offset, length, signal);
    const bytes = this.#held.get(run) ?? (await this.#load(run, signal));
    // Return a copy rather than a view. The decoded data may end up in the cache, where a view
    // would keep the entire fetched buffer alive.
    return bytes
      ? new Uint8Array(bytes.subarray(offset - run.offset, offset - run.offset + length))
      : this.#fetch(offset, length, signal);
  }

  /**
   * Starts to fetch the small runs before they are needed, as long as half of the budget is left
   * for reads that are needed now. Errors are ignored, because a later read will meet them again.
   */
  prefetch(signal: AbortSignal): void {
    this.#runs ??= this.#wantedRuns();
    this.#isPrefetched = true;
    for (const run of this.#runs) {
      if (run.end - run.offset > MAX_RUN_BYTES || !this.#budget.isHalfFree) return;
      this.#load(run, signal).catch(() => undefined);
    }
  }

  /** Frees every buffered run that ends at or before `offset`. */
  release(offset: number): void {
    for (const [run, { length }] of this.#held) {
      if (run.end > offset) continue;
      this.#budget.release(length);
      this.#held.delete(run);
    }
  }

  #load(run: Run, signal: AbortSignal): Promise<Uint8Array | undefined> {
    return this.#loads.get(run, (loadSignal) => this.#hold(run, loadSignal), signal);
  }

  /**
   * Fetches a run and keeps it in memory. Returns undefined without fetching if the run does not
   * fit in the remaining budget.
   */
  async #hold(run: Run, signal: AbortSignal): Promise<Uint8Array | undefined> {
    const sizeBytes = run.end - run.offset;
    if (!this.#budget.take(sizeBytes)) return undefined;
    try {
      const bytes = await this.#fetch(run.offset, sizeBytes, signal);
      this.#held.set(run, bytes);
      return bytes;
    } catch (error) {
      this.#budget.release(sizeBytes);
      throw error;
    }
  }

  #fetch(offset: number, length: number, signal: AbortSignal): Promise<Uint8Array> {
    this.#fetchedBytes += length;
    return this.#reader.read(offset, length, signal);
  }
}
