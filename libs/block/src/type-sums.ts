import { ExactSums, grown, type ExactColumn, type Memory } from "@hearth/columns";
import { labelValue } from "@hearth/labels";
import type { SampleColumns, SamplePage, Series } from "@hearth/profile";

export const PROFILE_TYPE_LABEL = "__profile_type__";

/**
 * A type gets a summary only if each of its sums replaces at least this many samples on average.
 * Otherwise, reading the summary would cost almost as much as reading the samples.
 */
const MIN_SAMPLES_PER_SUM = 2;

/** The exact sum of all rows of one profile type in a dataset. */
export interface TypeSum {
  /** The label `__profile_type__`, or an empty string for series without it. */
  readonly profileType: string;
  readonly rowCount: number;
  /** Returns one sum for each stack trace of the dataset. For a rare type, it allocates them. */
  byStacktrace(): ExactColumn;
}

/** Adds up the samples of a dataset by profile type and stack trace, page by page. */
export class TypeSums {
  readonly #types = new Map<string, RunningSum>();
  readonly #stacktraceCount: number;
  readonly #memory: Memory;

  constructor(stacktraceCount: number, memory: Memory) {
    this.#stacktraceCount = stacktraceCount;
    this.#memory = memory;
  }

  /** Adds the selected rows, which refer to `series`. */
  add({ rows, selected, samples }: SamplePage, series: readonly Series[]): void {
    for (const row of selected) {
      const type = labelValue(series[rows.series[row]!]!.labels, PROFILE_TYPE_LABEL);
      let sum = this.#types.get(type);
      if (!sum) this.#types.set(type, (sum = new RunningSum(type, this.#stacktraceCount, this.#memory)));
      sum.addRow(samples, rows.firstSample[row]!, rows.firstSample[row + 1]!);
    }
  }

  /** Returns the types that should get a summary, sorted by name. */
  worthStoring(): TypeSum[] {
    const types = [...this.#types.keys()].sort().map((name) => this.#types.get(name)!);
    return types.filter((type) => countSums(type.byStacktrace()) * MIN_SAMPLES_PER_SUM <= type.sampleCount);
  }
}

function countSums({ low, high }: ExactColumn): number {
  let count = 0;
  for (let i = 0; i < low.length; i++) if (low[i] !== 0 || high?.[i]) count++;
  return count;
}

/**
 * A service can have thousands of types. So that rare ones don't take a sum for every stack trace,
 * a type's samples are merely listed as long as that takes much less memory.
 */
class RunningSum implements TypeSum {
  readonly profileType: string;
  rowCount = 0;
  sampleCount = 0;
  readonly #stacktraceCount: number;
  readonly #memory: Memory;
  /** The stack trace, low part and high part of each sample, until `#sums` takes over. */
  #list: Float64Array = new Float64Array();
  #sums: ExactSums | undefined;

  constructor(profileType: string, stacktraceCount: number, memory: Memory) {
    this.profileType = profileType;
    this.#stacktraceCount = stacktraceCount;
    this.#memory = memory;
  }

  addRow({ stacktrace, value: { low, high } }: SampleColumns, first: number, end: number): void {
    const sampleCount = this.sampleCount + end - first;
    if (sampleCount * 32 > this.#stacktraceCount) {
      const sums = (this.#sums ??= this.byStacktrace(this.#memory));
      for (let i = first; i < end; i++) sums.add(stacktrace[i]!, low[i]!, high ? high[i]! : 0);
    } else {
      const list = (this.#list = grown(this.#list, 3 * sampleCount, this.#memory));
      for (let i = first, at = 3 * this.sampleCount; i < end; i++) {
        list[at++] = stacktrace[i]!;
        list[at++] = low[i]!;
        list[at++] = high?.[i] ?? 0;
      }
    }
    this.sampleCount = sampleCount;
    this.rowCount++;
  }

  byStacktrace(memory?: Memory): ExactSums {
    if (this.#sums) return this.#sums;
    const sums = new ExactSums(this.#stacktraceCount, memory);
    const list = this.#list;
    for (let at = 0; at < 3 * this.sampleCount; at += 3) sums.add(list[at]!, list[at + 1]!, list[at + 2]);
    return sums;
  }
}
