import { grown, WORD } from "@hearth/columns";
import type { SampledDataset } from "../../leaf/sample-sums.ts";

/**
 * The sums of one cell, by stack trace. A dense array per cell would need too much memory, and a
 * hash table too much time. Values are therefore appended, and those of the same stack trace are
 * added up whenever the arrays are full.
 */
export class SparseSums {
  stacktraces = new Uint32Array(0);
  values = new Float64Array(0);
  count = 0;
  /** The number of entries after the last compaction, all of which are distinct. */
  distinctCount = 0;

  /**
   * Makes room for `extra` more values.
   *
   * @param positions - see {@link compact}.
   */
  reserve(extra: number, positions: Uint32Array): void {
    if (this.count + extra <= this.values.length) return;
    this.compact(positions);
    // With this much room, compactions take constant time per appended value.
    const capacity = 2 * this.count + extra;
    this.stacktraces = grown(this.stacktraces, capacity);
    this.values = grown(this.values, capacity);
  }

  /** Appends the selected samples of a row. Call {@link reserve} first. */
  addRow({ rows, samples, numberOf, kept, inSpan }: SampledDataset, row: number): void {
    const { stacktraces, values } = this;
    const {
      stacktrace,
      value: { low, high },
    } = samples;
    let { count } = this;
    for (let i = rows.firstSample[row]!, end = rows.firstSample[row + 1]!; i < end; i++) {
      if ((kept && kept[stacktrace[i]!] === 0) || (inSpan && !inSpan(i))) continue;
      stacktraces[count] = numberOf[stacktrace[i]!]!;
      values[count++] = high ? low[i]! + high[i]! * WORD : low[i]!;
    }
    this.count = count;
  }

  /**
   * Leaves one entry per stack trace, and none with the value 0.
   *
   * @param positions - scratch space with a 0 for each stack trace, which is restored afterwards.
   */
  compact(positions: Uint32Array): void {
    const { stacktraces, values, count } = this;
    let kept = 0;
    for (let i = 0; i < count; i++) {
      const stacktrace = stacktraces[i]!;
      const position = positions[stacktrace]!;
      if (position !== 0) values[position - 1]! += values[i]!;
      else if (values[i] !== 0) {
        stacktraces[kept] = stacktrace;
        values[kept] = values[i]!;
        positions[stacktrace] = ++kept;
      }
    }
    for (let i = 0; i < kept; i++) positions[stacktraces[i]!] = 0;
    this.count = this.distinctCount = kept;
  }
}
