import { grown, type Memory } from "@hearth/columns";
import { ResourceExhaustedError } from "@hearth/errors";
import { Table } from "./table.ts";

/** A 32-bit start and a row index below this limit fit into one double, a fast sort key. */
const MAX_RANGES = 2 ** 21;

/** Ranges of code that may contain each other, as a function contains its inlined calls. */
export class NestedRanges {
  /** Rows of start, end and value. */
  readonly #ranges: Table;
  /** The result of `flatten`: rows of offset and value. */
  readonly #steps: Table;
  readonly #memory: Memory;
  #keys = new Float64Array(0);

  constructor(memory: Memory) {
    this.#ranges = new Table(3, memory);
    this.#steps = new Table(2, memory);
    this.#memory = memory;
  }

  /** If two ranges have the same start, the one that is added later is the inner one. */
  add(start: number, end: number, value: number): void {
    if (this.#ranges.add(start, end, value) === MAX_RANGES)
      throw new ResourceExhaustedError(`a table has more than ${MAX_RANGES} ranges of code`);
  }

  clear(): void {
    this.#ranges.count = 0;
  }

  /**
   * Returns sorted rows of an offset and the value of the innermost range from there on, which is 0
   * outside of all ranges. The result is valid until the next call.
   */
  flatten(): Table {
    const ranges = this.#ranges;
    const steps = this.#steps;
    const open: number[] = [];
    const step = (offset: number, value: number): void => {
      if (steps.count > 0 && steps.get(steps.count - 1, 0) === offset) steps.count--;
      steps.add(offset, value);
    };
    const closeUpTo = (offset: number): void => {
      while (open.length > 0 && ranges.get(open.at(-1)!, 1) <= offset) {
        const end = ranges.get(open.pop()!, 1);
        while (open.length > 0 && ranges.get(open.at(-1)!, 1) <= end) open.pop();
        step(end, open.length > 0 ? ranges.get(open.at(-1)!, 2) : 0);
      }
    };
    steps.count = 0;
    for (const key of this.#sortedKeys()) {
      const row = key % MAX_RANGES;
      closeUpTo(ranges.get(row, 0));
      step(ranges.get(row, 0), ranges.get(row, 2));
      open.push(row);
    }
    closeUpTo(Infinity);
    return steps;
  }

  #sortedKeys(): Float64Array {
    const ranges = this.#ranges;
    this.#keys = grown(this.#keys, ranges.count, this.#memory);
    const keys = this.#keys.subarray(0, ranges.count);
    for (let row = 0; row < keys.length; row++) keys[row] = ranges.get(row, 0) * MAX_RANGES + row;
    return keys.sort();
  }
}
