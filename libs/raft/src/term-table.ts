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
