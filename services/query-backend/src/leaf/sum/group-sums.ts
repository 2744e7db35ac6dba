import { grown, WORD } from "@hearth/columns";
import type { Symbols } from "@hearth/symbols";
import type { SampleFilter } from "../select/sample-filter.ts";
import type { SampledDataset } from "./sample-sums.ts";
import type { Selection } from "../selection.ts";

/** Sums samples by group and stack trace. The stack traces must all be those of one table. */
export class GroupSums {
  readonly groups = new Map<number, SparseSums>();
  /** A lower bound on the number of sums in all groups, which {@link compact} makes exact. */
  count = 0;
  #positions = new Uint32Array(0);

  /** Adds the samples of a row (one profile of one series), and returns how many it has. */
  addRow(group: number, page: StackPage, row: number): number {
    const length = page.rows.firstSample[row + 1]! - page.rows.firstSample[row]!;
    this.#open(group, length, page.table.count).addRow(page, row);
    return length;
  }

  /** Adds sums of another table. `numberOf` maps its stack traces to a table of `tableCount`. */
  addAll({ groups }: GroupSums, numberOf: Uint32Array, tableCount: number): void {
    for (const [group, sums] of groups) this.#open(group, sums.count, tableCount).addAll(sums, numberOf);
  }

  /**
   * Leaves one sum for each stack trace of a group. Returns the stack traces of all groups, one
   * group after another.
   */
  compact(): Uint32Array {
    for (const sums of this.groups.values()) this.#counting(sums, () => sums.compact(this.#positions));
    const used = new Uint32Array(this.count);
    let at = 0;
    for (const { stacktraces, count } of this.groups.values()) {
      used.set(stacktraces.subarray(0, count), at);
      at += count;
    }
    return used;
  }

  #open(group: number, length: number, tableCount: number): SparseSums {
    const sums = this.groups.get(group) ?? this.groups.set(group, new SparseSums()).get(group)!;
    this.#positions = grown(this.#positions, tableCount);
    this.#counting(sums, () => sums.reserve(length, this.#positions));
    return sums;
  }

  #counting(sums: SparseSums, change: () => void): void {
    this.count -= sums.distinctCount;
    change();
    this.count += sums.distinctCount;
  }
}

/** A page of a dataset's samples, with the table in which its stack traces are numbered. */
export interface StackPage extends SampledDataset {
  readonly table: { readonly count: number; view(): Symbols };
  /** Whether the thread's datasets share `table`, or this dataset has its own. */
  readonly isShared: boolean;
}

/** Returns undefined if the selection has no samples. */
export function stackPageOf(selection: Selection, filter: SampleFilter): StackPage | undefined {
  const { rows, samples, stacks } = selection;
  if (!rows || !samples || !stacks) return undefined;
  return { rows, samples, ...stacks, kept: filter.stacks(selection), inSpan: filter.spans(selection) };
}

/**
 * The sums of one group, by stack trace. A dense array per group would need too much memory, and a
 * hash table too much time. Values are therefore appended, and those of the same stack trace are
 * added up whenever the arrays are full.
 */
class SparseSums {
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
    // With this much headroom, compactions take constant time per appended value.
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

  /** Appends other sums under new numbers. Call {@link reserve} first. */
  addAll({ stacktraces, values, count }: SparseSums, numberOf: Uint32Array): void {
    for (let i = 0; i < count; i++) this.stacktraces[this.count + i] = numberOf[stacktraces[i]!]!;
    this.values.set(values.subarray(0, count), this.count);
    this.count += count;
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
