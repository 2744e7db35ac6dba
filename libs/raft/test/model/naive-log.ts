import { entrySizeBytes } from "../../src/entry.ts";
import type { LogEntry, LogPosition } from "../../src/index.ts";

interface Kept {
  readonly entry: LogEntry;
  /**
   * The sequence number of the `Ready` that writes this entry, or undefined if the entry hasn't
   * been handed out for writing yet.
   */
  seq: number | undefined;
}

/**
 * A simple reference implementation against which `RaftLog` is tested. This class keeps all entries
 * in an array and uses linear searches.
 */
export class NaiveLog {
  start: LogPosition;
  #kept: Kept[] = [];
  #persistedSeq = 0;

  constructor(start: LogPosition) {
    this.start = start;
  }

  get entries(): LogEntry[] {
    return this.#kept.map(({ entry }) => entry);
  }

  get lastIndex(): number {
    return this.start.index + this.#kept.length;
  }

  /** The index of the last entry that is safely on disk, along with all entries before it. */
  get stableIndex(): number {
    const open = this.#kept.findIndex(({ seq }) => seq === undefined || seq > this.#persistedSeq);
    return open < 0 ? this.lastIndex : this.start.index + open;
  }

  position(index: number): LogPosition | undefined {
    if (index === this.start.index) return this.start;
    const kept = this.#kept.find(({ entry }) => entry.index === index);
    return kept && { index, term: kept.entry.term, chain: kept.entry.chain };
  }

  tailStart(index: number, limits: { entryCount: number; sizeBytes: number }): LogPosition | undefined {
    const before = this.entries.filter((entry) => entry.index <= index);
    const fits = (tail: readonly LogEntry[]): boolean =>
      tail.length <= limits.entryCount &&
      tail.reduce((sum, entry) => sum + entrySizeBytes(entry), 0) <= limits.sizeBytes;
    while (!fits(before)) before.shift();
    return this.position(index) && this.position(index - before.length);
  }

  lastAtMost(term: number, from: number): number {
    for (let index = Math.min(from, this.lastIndex); index >= this.start.index; index--) {
      if ((this.position(index)?.term ?? 0) <= term) return index;
    }
    return this.start.index - 1;
  }

  append(entry: LogEntry): void {
    this.#kept.push({ entry, seq: undefined });
  }

  truncateFrom(index: number): void {
    this.#kept = this.#kept.filter(({ entry }) => entry.index < index);
  }

  handOut(seq: number): LogEntry[] {
    const unwritten = this.#kept.filter((kept) => kept.seq === undefined);
    for (const kept of unwritten) kept.seq = seq;
    return unwritten.map(({ entry }) => entry);
  }

  persisted(seq: number): void {
    this.#persistedSeq = Math.max(this.#persistedSeq, seq);
  }

  compactTo(index: number): void {
    this.start = this.position(index) ?? this.start;
    this.#kept = this.#kept.filter(({ entry }) => entry.index > index);
  }

  reset(start: LogPosition): void {
    this.start = start;
    this.#kept = [];
  }
}
