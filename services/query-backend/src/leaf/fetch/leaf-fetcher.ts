/*
 * A bucket serves a hundred requests about as fast as one, so a query's time is the number of round
 * trips that it waits for in a row. A leaf (one backend's share of a query) therefore works ahead
 * of the dataset whose turn it is to be summed, in two ways that each have half of its budget:
 *
 * 1. It requests the extents (byte ranges) that the metadata names, and buffers them as stored.
 * 2. It starts datasets: it selects their rows, which name the remaining extents to request.
 *
 * Neighboring extents that are requested at the same time share one request. Only requests in
 * advance wait for the budget. A read never does, because the current dataset may depend on any
 * other, and other leaves may be waiting for the same section.
 */
import type { Extent, RangeReader } from "@hearth/block";
import { CanceledError } from "@hearth/errors";
import { childController, handled, untilAborted, yieldToEventLoop } from "@hearth/runtime";

/** Extents that are further apart than this are fetched in separate requests. */
const MAX_GAP_BYTES = 64 * 1024;
/** The maximum size of a request for several extents. A single extent may be larger. */
const MAX_RANGE_BYTES = 512 * 1024;
/** The memory of a request without its bytes. Counting it also limits their number. */
const REQUEST_BYTES = 8 * 1024;
/** The extents that the metadata names take this share of the buffers. Rows name the others. */
const NAMED_SHARE = 3 / 4;
/**
 * Once a limit has been reached, we wait until the use has fallen to this share of it. Otherwise,
 * the datasets would follow one at a time, and could not share requests.
 */
const RESUME_SHARE = 2 / 3;

/** Gives one dataset access to its block. */
export interface DatasetReader extends RangeReader {
  /** Fetches extents in advance, as soon as the budget allows. Errors are left to `read`. */
  request(extents: readonly Extent[]): void;
  /** Bypasses the buffers, and always fetches from the bucket. */
  readonly direct: RangeReader;
}

/** The work on one dataset that can be done ahead of its turn. */
export interface DatasetWork<T> {
  readonly reader: DatasetReader;
  /** Requests the extents that the metadata names. */
  request(): void;
  /** The memory that the work keeps from its start until its turn has ended. */
  readonly memoryBytes: number;
  start(): T;
}

/** The bytes of one request. */
interface Range {
  readonly block: RangeReader;
  offset: number;
  end: number;
  /** The turns of the first and the last dataset that need it. */
  firstTurn: number;
  lastTurn: number;
  /** Undefined until the request has been sent. Only until then can the range grow. */
  bytes?: Promise<Uint8Array>;
}

/** Fetches all that a leaf reads from its blocks. Disposing of it cancels the open requests. */
export class LeafFetcher implements Disposable {
  readonly #halfBytes: number;
  readonly #stop: AbortController & Disposable;
  readonly #ranges = new Map<RangeReader, Range[]>();
  /** The ranges whose requests have not been sent. */
  readonly #waiting = new Set<Range>();
  /** For each turn, the ranges that may be freed when it ends. */
  readonly #ending = new Map<number, Range[]>();
  /** The turn of each dataset that has been requested and has not ended. */
  readonly #turns = new Map<DatasetReader, number>();
  #turn = 0;
  #startedBytes = 0;
  /** The memory of the ranges whose requests have been sent, and of the others. */
  #sentBytes = 0;
  #waitingBytes = 0;
  #fetchedBytes = 0;
  #advancing: Promise<void> | undefined;
  #sending: Promise<void> | undefined;

  constructor(budgetBytes: number, signal: AbortSignal) {
    this.#halfBytes = budgetBytes / 2;
    this.#stop = childController(signal);
  }

  /** Is aborted when the leaf ends, so that no work outlives it. */
  get signal(): AbortSignal {
    return this.#stop.signal;
  }

  /** The number of bytes requested from the bucket so far. */
  get fetchedBytes(): number {
    return this.#fetchedBytes;
  }

  /** @param block - must be the same object for all datasets of a block. */
  readerOf(block: RangeReader): DatasetReader {
    const reader: DatasetReader = {
      request: (extents) => {
        for (const extent of extents) this.#rangeFor(extent, block, reader);
      },
      read: (offset, length, signal) => {
        const extent = { offset, end: offset + length };
        return this.#read(this.#rangeFor(extent, block, reader), extent, signal);
      },
      direct: {
        read: (offset, length, signal) => this.#fetch(block, { offset, end: offset + length }, signal),
      },
    };
    return reader;
  }

  /**
   * Requests and starts the works in order, as far ahead as the budget allows. Each turn yields
   * the results of `start` for all works that have not ended, its own first.
   *
   * @param pause - is awaited before each step, since a work may compute at once from the cache.
   */
  async *inTurns<T>(
    works: readonly DatasetWork<T>[],
    pause: () => Promise<void>,
  ): AsyncGenerator<readonly T[]> {
    const started: T[] = [];
    for (const current of works) {
      await (this.#advancing = this.#advance(works, started, pause));
      yield started;
      void started.shift();
      this.#endTurn(current);
    }
  }

  [Symbol.dispose](): void {
    this.#stop.abort(HAS_ENDED);
    this.#stop[Symbol.dispose]();
  }

  async #advance<T>(
    works: readonly DatasetWork<T>[],
    started: T[],
    pause: () => Promise<void>,
  ): Promise<void> {
    const requestedShare = (): number =>
      (this.#sentBytes + this.#waitingBytes) / (NAMED_SHARE * this.#halfBytes);
    if (this.#turns.size === 0 || requestedShare() <= RESUME_SHARE) {
      for (let turn = this.#turn + this.#turns.size; turn < works.length; turn++) {
        await pause();
        this.#turns.set(works[turn]!.reader, turn);
        works[turn]!.request();
        if (requestedShare() >= 1) break;
      }
    }
    if (started.length > 0 && this.#startedBytes > RESUME_SHARE * this.#halfBytes) return;
    while (started.length < this.#turns.size && this.#startedBytes < this.#halfBytes) {
      await pause();
      const work = works[this.#turn + started.length]!;
      this.#startedBytes += work.memoryBytes;
      started.push(work.start());
    }
  }

  #endTurn({ reader, memoryBytes }: DatasetWork<unknown>): void {
    this.#turns.delete(reader);
    this.#startedBytes -= memoryBytes;
    for (const range of this.#ending.get(this.#turn) ?? [])
      if (range.lastTurn === this.#turn) this.#free(range);
    this.#ending.delete(this.#turn++);
    this.#sendSoon();
  }

  /** Returns the range that has an extent, after growing or adding one if necessary. */
  #rangeFor(extent: Extent, block: RangeReader, reader: DatasetReader): Range {
    // A dataset without a turn is read on behalf of another, so its bytes stay for all of them.
    const turn = this.#turns.get(reader) ?? this.#turn + Math.max(0, this.#turns.size - 1);
    const ranges = listIn(this.#ranges, block);
    let range = ranges.findLast(({ offset, end }) => offset <= extent.offset && extent.end <= end);
    if (!range) {
      range = ranges.findLast((other) => !other.bytes && isNear(other, extent));
      if (range) this.#waitingBytes -= memoryOf(range);
      else
        ranges.push(
          (range = { block, offset: extent.offset, end: extent.end, firstTurn: turn, lastTurn: -1 }),
        );
      range.offset = Math.min(range.offset, extent.offset);
      range.end = Math.max(range.end, extent.end);
      this.#waitingBytes += memoryOf(range);
      this.#waiting.add(range);
      this.#sendSoon();
    }
    range.firstTurn = Math.min(range.firstTurn, turn);
    if (turn > range.lastTurn) listIn(this.#ending, (range.lastTurn = turn)).push(range);
    return range;
  }

  /** Waits until all datasets that can start or go on now have requested their extents. */
  #sendSoon(): void {
    if (this.#waiting.size === 0) return;
    this.#sending ??= Promise.allSettled([this.#advancing])
      .then(yieldToEventLoop)
      .then(() => {
        this.#sending = undefined;
        for (const range of [...this.#waiting].sort((a, b) => a.firstTurn - b.firstTurn)) {
          if (this.signal.aborted || this.#sentBytes + memoryOf(range) > this.#halfBytes) break;
          this.#send(range);
        }
      });
  }

  #send(range: Range): void {
    this.#waiting.delete(range);
    this.#waitingBytes -= memoryOf(range);
    this.#sentBytes += memoryOf(range);
    range.bytes = handled(this.#fetch(range.block, range, this.signal));
  }

  async #read(range: Range, extent: Extent, signal: AbortSignal): Promise<Uint8Array> {
    if (!range.bytes) await this.#sending;
    // The current dataset may exceed the budget by one range, as later ones may have taken it.
    const mayExceed = range.firstTurn <= this.#turn && this.#sentBytes <= this.#halfBytes;
    if (mayExceed && this.#waiting.has(range)) this.#send(range);
    const isWhole = sizeOf(range) === sizeOf(extent);
    try {
      if (range.bytes) {
        const bytes = await untilAborted(range.bytes, signal);
        // A view would keep the whole range alive if the decoded data ends up in the cache.
        return isWhole ? bytes : copyOf(bytes, extent.offset - range.offset, sizeOf(extent));
      }
    } catch (error) {
      // Another leaf may have joined this read, and must not fail because ours has ended.
      if (signal.aborted || !this.signal.aborted) throw error;
    } finally {
      // A dataset may have more pages of samples than fit into the budget, so each goes once read.
      if (isWhole) this.#free(range);
    }
    return this.#fetch(range.block, extent, signal);
  }

  #free(range: Range): void {
    const ranges = listIn(this.#ranges, range.block);
    const index = ranges.indexOf(range);
    if (index < 0) return;
    ranges.splice(index, 1);
    if (this.#waiting.delete(range)) this.#waitingBytes -= memoryOf(range);
    else this.#sentBytes -= memoryOf(range);
    delete range.bytes;
    this.#sendSoon();
  }

  #fetch(block: RangeReader, extent: Extent, signal: AbortSignal): Promise<Uint8Array> {
    this.#fetchedBytes += sizeOf(extent);
    return block.read(extent.offset, sizeOf(extent), signal);
  }
}

/** Without a reason, each abort would create a `DOMException` with a stack trace. */
const HAS_ENDED = new CanceledError("the leaf has ended");

function sizeOf({ offset, end }: Extent): number {
  return end - offset;
}

function memoryOf(range: Extent): number {
  return REQUEST_BYTES + sizeOf(range);
}

function isNear(a: Extent, b: Extent): boolean {
  const joinedBytes = Math.max(a.end, b.end) - Math.min(a.offset, b.offset);
  return joinedBytes <= MAX_RANGE_BYTES && joinedBytes - sizeOf(a) - sizeOf(b) <= MAX_GAP_BYTES;
}

function copyOf(bytes: Uint8Array, start: number, length: number): Uint8Array {
  return new Uint8Array(bytes.subarray(start, start + length));
}

function listIn<K>(lists: Map<K, Range[]>, key: K): Range[] {
  if (!lists.has(key)) lists.set(key, []);
  return lists.get(key)!;
}
