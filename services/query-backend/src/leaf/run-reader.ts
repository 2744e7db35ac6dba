import type { RangeReader } from "@hearth/block";
import { SharedLoads } from "./shared-loads.ts";

/** A part of an object that is read in one request, usually several sections. */
export interface Run {
  readonly offset: number;
  readonly end: number;
}

/** Sections with a larger gap between them are read separately. */
const MAX_GAP_BYTES = 64 * 1024;
/** Size limit of a run with several sections. A single section may exceed it. */
const MAX_RUN_BYTES = 512 * 1024;
/** Memory limit for the buffered runs of a leaf, over all its blocks. */
const MAX_LEAF_RUN_BYTES = 16 * 1024 * 1024;

/** Memory budget for the buffered runs of a leaf. */
export class RunBudget {
  #leftBytes: number;

  constructor(leftBytes = MAX_LEAF_RUN_BYTES) {
    this.#leftBytes = leftBytes;
  }

  /** @returns false if the budget is too small. */
  take(bytes: number): boolean {
    if (bytes > this.#leftBytes) return false;
    this.#leftBytes -= bytes;
    return true;
  }

  release(bytes: number): void {
    this.#leftBytes += bytes;
  }
}

/** Combines sections that are close together into runs, ascending. */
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
 * Reads the sections of a block. Whether a section is needed depends on the ones before it, so they
 * are requested one after another. But requests to object storage are expensive, and each takes
 * about ten milliseconds, enough to transfer half a megabyte. So the first read of a section
 * fetches the whole run that contains it.
 */
export class RunReader implements RangeReader {
  readonly #reader: RangeReader;
  readonly #wantedRuns: () => readonly Run[];
  readonly #budget: RunBudget;
  readonly #held = new Map<Run, Uint8Array>();
  readonly #loads = new SharedLoads<Run, Uint8Array | undefined>();
  #runs: readonly Run[] | undefined;
  #fetchedBytes = 0;

  /** @param wantedRuns - returns the runs that will probably be read; called on the first read. */
  constructor(reader: RangeReader, wantedRuns: () => readonly Run[], budget: RunBudget) {
    this.#reader = reader;
    this.#wantedRuns = wantedRuns;
    this.#budget = budget;
  }

  /** Bytes requested from the object so far. */
  get fetchedBytes(): number {
    return this.#fetchedBytes;
  }

  /** Reads the object itself and ignores buffered runs. */
  readonly direct: RangeReader = { read: (offset, length, signal) => this.#fetch(offset, length, signal) };

  async read(offset: number, length: number, signal: AbortSignal): Promise<Uint8Array> {
    this.#runs ??= this.#wantedRuns();
    const run = this.#runs.find((one) => one.offset <= offset && offset + length <= one.end);
    const isWhole = run?.offset === offset && run.end === offset + length;
    if (!run || isWhole) return this.#fetch(offset, length, signal);
    const bytes =
      this.#held.get(run) ??
      (await this.#loads.get(run, (loadSignal) => this.#hold(run, loadSignal), signal));
    // A copy, since decoded data may be cached and a view would keep the whole run in memory.
    return bytes
      ? new Uint8Array(bytes.subarray(offset - run.offset, offset - run.offset + length))
      : this.#fetch(offset, length, signal);
  }

  /** Frees all runs that end at or before an offset. */
  release(offset: number): void {
    for (const [run, { length }] of this.#held) {
      if (run.end > offset) continue;
      this.#budget.release(length);
      this.#held.delete(run);
    }
  }

  /** @returns undefined if the run exceeds the budget. */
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
