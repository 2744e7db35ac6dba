import { invariant } from "@hearth/errors";
import { entrySizeBytes, type LogEntry, type LogPosition } from "./entry.ts";

/** Limits on the number and total size of the entries to keep at the end of the log. */
export interface TailLimits {
  readonly entryCount: number;
  readonly sizeBytes: number;
}

/**
 * Records that the driver (the code that does the I/O) was asked to write entries
 * `[firstIndex, lastIndex]` in the `Ready` (batch of work) numbered `seq`.
 */
interface Handed {
  readonly firstIndex: number;
  readonly lastIndex: number;
  readonly seq: number;
}

/**
 * The in-memory view of the Raft log. It holds the term and chain checksum of every entry, caches
 * the newest entries in full, and tracks how much of the log is on disk.
 *
 * An index is stable once its current entry has been written to disk. If an entry is replaced while
 * its write is still in progress, the index stays unstable until the replacement has been written
 * too.
 *
 * Invariant: `start.index <= stableIndex <= handedIndex <= lastIndex`.
 */
export class RaftLog {
  readonly #limits: TailLimits;
  #terms: TermTable;
  /** The running checksum at each log position. Element 0 belongs to `start`. */
  #chains: Uint32Array;
  /**
   * The running total of entry sizes at each log position, beginning with `start`. Subtracting two
   * totals gives the size of a range of entries. The totals don't necessarily start at 0.
   */
  #sizes: Float64Array;
  /**
   * A cache of the newest entries, ending at `lastIndex`. An entry is never evicted before it is on
   * disk.
   */
  #cache: LogEntry[] = [];
  #cacheBytes = 0;
  #stableIndex: number;
  #handedIndex: number;
  #handed: Handed[] = [];
  /**
   * If set, the next write must first delete all stored entries after this position. We set this
   * field when we truncate entries that were already handed to the driver for writing.
   */
  #truncateAfter: LogPosition | undefined;

  constructor(start: LogPosition, limits: TailLimits) {
    this.#limits = limits;
    this.#terms = new TermTable(start);
    this.#chains = Uint32Array.of(start.chain);
    this.#sizes = Float64Array.of(0);
    this.#stableIndex = start.index;
    this.#handedIndex = start.index;
  }

  /** The position before the first entry. */
  get start(): LogPosition {
    return this.position(this.#terms.firstIndex)!;
  }

  get lastIndex(): number {
    return this.#terms.lastIndex;
  }

  get last(): LogPosition {
    return this.position(this.lastIndex)!;
  }

  /** The index of the last entry that has been written to disk. */
  get stableIndex(): number {
    return this.#stableIndex;
  }

  /** Returns the term of the entry at `index`, or undefined if the index is outside the log. */
  term(index: number): number | undefined {
    return this.#terms.at(index);
  }

  position(index: number): LogPosition | undefined {
    const term = this.#terms.at(index);
    if (term === undefined) return undefined;
    return { index, term, chain: this.#chains[index - this.#terms.firstIndex]! };
  }

  /**
   * Finds the longest run of entries that ends at `index` and fits within the count and size
   * limits. Returns the position just before that run, or undefined if `index` is outside the log.
   */
  tailStart(index: number, { entryCount, sizeBytes }: TailLimits): LogPosition | undefined {
    if (this.#terms.at(index) === undefined) return undefined;
    const { firstIndex } = this.#terms;
    const sizeAt = (place: number): number => this.#sizes[place - firstIndex]!;
    let start = Math.max(firstIndex, index - entryCount);
    while (start < index && sizeAt(index) - sizeAt(start) > sizeBytes) start++;
    return this.position(start);
  }

  /**
   * Returns the highest index, no greater than `from`, at which the entry's term is at most `term`.
   * See {@link TermTable.lastAtMost}.
   */
  lastAtMost(term: number, from: number): number {
    return this.#terms.lastAtMost(term, from);
  }

  /**
   * Returns whether a candidate's log, whose last entry has the given index and term, is at least
   * as up to date as ours (Raft §5.4.1).
   */
  isUpToDate(index: number, term: number): boolean {
    const { last } = this;
    return term > last.term || (term === last.term && index >= last.index);
  }

  /** Adds an entry that was read from disk at startup. */
  restoreStable(entry: LogEntry): void {
    this.#push(entry);
    this.#stableIndex = entry.index;
    this.#handedIndex = entry.index;
    this.#trimCache();
  }

  append(entry: LogEntry): void {
    this.#push(entry);
  }

  /** Removes all entries at or after `index`. The caller must never remove committed entries. */
  truncateFrom(index: number): void {
    invariant(index > this.start.index, `cannot truncate before the start of the log: index=${index}`);
    while ((this.#cache.at(-1)?.index ?? 0) >= index) this.#cacheBytes -= entrySizeBytes(this.#cache.pop()!);
    this.#terms.truncateAfter(index - 1);
    if (this.#handedIndex >= index) {
      this.#truncateAfter = this.last;
      this.#handedIndex = index - 1;
    }
    this.#stableIndex = Math.min(this.#stableIndex, index - 1);
    while (this.#handed.length > 0 && this.#handed.at(-1)!.lastIndex >= index) {
      const { firstIndex, seq } = this.#handed.pop()!;
      if (firstIndex < index) this.#handed.push({ firstIndex, lastIndex: index - 1, seq });
    }
  }

  /**
   * Returns the log changes that the driver must write next: an optional truncation, followed by
   * new entries. The entries count as durable once `persisted` is called with a sequence number of
   * at least `seq`.
   */
  handOut(seq: number): { truncateAfter: LogPosition | undefined; entries: LogEntry[] } {
    const truncateAfter = this.#truncateAfter;
    const entries = this.entries(this.#handedIndex + 1, this.lastIndex + 1) ?? [];
    invariant(
      entries.length === this.lastIndex - this.#handedIndex,
      "entries were dropped from memory before they were on disk",
    );
    if (entries.length > 0) {
      this.#handed.push({ firstIndex: this.#handedIndex + 1, lastIndex: this.lastIndex, seq });
    }
    this.#truncateAfter = undefined;
    this.#handedIndex = this.lastIndex;
    return { truncateAfter, entries };
  }

  get hasUnwritten(): boolean {
    return this.#truncateAfter !== undefined || this.#handedIndex < this.lastIndex;
  }

  /**
   * Advances `stableIndex` to reflect that every `Ready` up to and including number `seq` has been
   * written to disk.
   */
  persisted(seq: number): void {
    while (this.#handed.length > 0 && this.#handed[0]!.seq <= seq) {
      this.#stableIndex = this.#handed.shift()!.lastIndex;
    }
    this.#trimCache();
  }

  /** Returns the entries in `[from, to)`, or undefined if any of them is no longer in memory. */
  entries(from: number, to: number): LogEntry[] | undefined {
    if (from >= to) return [];
    const first = this.#cache[0]?.index ?? Infinity;
    return from < first ? undefined : this.#cache.slice(from - first, to - first);
  }

  /** Discards the log entries up to and including `index`. */
  compactTo(index: number): void {
    if (index <= this.start.index) return;
    const count = index - this.start.index;
    this.#chains = this.#chains.slice(count);
    this.#sizes = this.#sizes.slice(count);
    this.#terms.compactTo(index);
  }

  /** Replaces the whole log with an empty one that starts after a snapshot. */
  reset(start: LogPosition): void {
    this.#terms = new TermTable(start);
    this.#chains = Uint32Array.of(start.chain);
    this.#sizes = Float64Array.of(0);
    this.#cache = [];
    this.#cacheBytes = 0;
    this.#stableIndex = start.index;
    this.#handedIndex = start.index;
    this.#handed = [];
    this.#truncateAfter = undefined;
  }

  #push(entry: LogEntry): void {
    invariant(entry.index === this.lastIndex + 1, `log entry is not consecutive: index=${entry.index}`);
    this.#terms.push(entry.term);
    const at = entry.index - this.#terms.firstIndex;
    if (at >= this.#chains.length) {
      const length = Math.max(64, this.#chains.length * 2);
      const [chains, sizes] = [new Uint32Array(length), new Float64Array(length)];
      chains.set(this.#chains);
      sizes.set(this.#sizes);
      this.#chains = chains;
      this.#sizes = sizes;
    }
    this.#chains[at] = entry.chain;
    this.#sizes[at] = this.#sizes[at - 1]! + entrySizeBytes(entry);
    this.#cache.push(entry);
    this.#cacheBytes += entrySizeBytes(entry);
  }

  /**
   * Evicts the oldest entries when the cache exceeds its limits. Entries that are not on disk yet
   * are never evicted. We shrink the cache to three quarters of its limits in one go, because
   * evicting entries one by one would shift the array every time.
   */
  #trimCache(): void {
    const { entryCount, sizeBytes } = this.#limits;
    if (this.#cache.length <= entryCount && this.#cacheBytes <= sizeBytes) return;
    let count = 0;
    while (
      count < this.#cache.length &&
      this.#cache[count]!.index <= this.#stableIndex &&
      (this.#cache.length - count > entryCount * 0.75 || this.#cacheBytes > sizeBytes * 0.75)
    ) {
      this.#cacheBytes -= entrySizeBytes(this.#cache[count]!);
      count++;
    }
    this.#cache.splice(0, count);
  }
}

/**
 * Stores the term of every log entry, using run-length encoding. The table stays small because
 * terms never decrease and change only after an election.
 */
export class TermTable {
  /**
   * The log index at which each run of equal terms starts, in ascending order. The first run starts
   * at the position just before the log's first entry.
   */
  #starts: number[];
  #terms: number[];
  #lastIndex: number;

  constructor(start: { index: number; term: number }) {
    this.#starts = [start.index];
    this.#terms = [start.term];
    this.#lastIndex = start.index;
  }

  get firstIndex(): number {
    return this.#starts[0]!;
  }

  get lastIndex(): number {
    return this.#lastIndex;
  }

  /**
   * Returns the term at `index`, or undefined if the index is outside `[firstIndex, lastIndex]`.
   */
  at(index: number): number | undefined {
    if (index > this.#lastIndex || index < this.firstIndex) return undefined;
    return this.#terms[this.#runOf(index)];
  }

  /** Appends an entry with this term. */
  push(term: number): void {
    this.#lastIndex++;
    if (this.#terms.at(-1) === term) return;
    this.#starts.push(this.#lastIndex);
    this.#terms.push(term);
  }

  /** Removes all entries after `lastIndex`. */
  truncateAfter(lastIndex: number): void {
    this.#lastIndex = Math.max(lastIndex, this.firstIndex);
    while (this.#starts.at(-1)! > this.#lastIndex) {
      this.#starts.pop();
      this.#terms.pop();
    }
  }

  /** Removes all entries before `firstIndex`, so that the table starts at that index. */
  compactTo(firstIndex: number): void {
    const run = this.#runOf(firstIndex);
    this.#starts = this.#starts.slice(run);
    this.#terms = this.#terms.slice(run);
    this.#starts[0] = firstIndex;
  }

  /**
   * Returns the last index at or before `from` whose term is at most `term`, or `firstIndex - 1` if
   * there is no such index.
   */
  lastAtMost(term: number, from: number): number {
    let end = Math.min(from, this.#lastIndex);
    for (let run = this.#runOf(end); run >= 0 && this.#terms[run]! > term; run--)
      end = this.#starts[run]! - 1;
    return end;
  }

  /**
   * Finds the run of same-term entries that contains the log index `index`, and returns that run's
   * position in `#starts`.
   */
  #runOf(index: number): number {
    let run = this.#starts.length - 1;
    while (run > 0 && this.#starts[run]! > index) run--;
    return run;
  }
}
