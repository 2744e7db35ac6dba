import { type Memory, type ExactColumn, ExactSums } from "@hearth/columns";
import { invariant } from "@hearth/errors";
import type { ProfileColumns, RowColumns, SampleColumns } from "@hearth/profile";

/**
 * The precomputed sums for one profile type in a dataset. A rollup holds each stack trace's total
 * value across all rows. The sums are exact, and no stack traces are dropped.
 */
export interface Rollup {
  /**
   * The value of the `__profile_type__` label, or an empty string for series that do not have this
   * label.
   */
  readonly profileType: string;
  readonly rowCount: number;
  /** The indexes of the stack traces that have a non-zero sum, in ascending order. */
  readonly stacktrace: Uint32Array;
  /** The sum for each entry in `stacktrace`. Every sum is greater than 0. */
  readonly value: ExactColumn;
}

/**
 * A rollup is only stored if each of its sums replaces at least this many samples on average.
 * Otherwise, reading the rollup would cost almost as much as reading the samples.
 */
const MIN_SAMPLES_PER_SUM = 2;

/**
 * Builds a rollup for each profile type by summing its samples per stack trace. Profile types that
 * average fewer than two samples per stack trace are skipped.
 *
 * @param columns - the dataset, with its rows sorted by series.
 * @param memory - the allocator for the sums.
 * @returns the rollups, in the order in which their profile types first appear among the series.
 * @throws {InvariantError} if the sample values do not add up to the row totals.
 */
export function rollUp(columns: ProfileColumns, memory: Memory): Rollup[] {
  const firstRow = firstRows(columns, memory);
  const rollups: Rollup[] = [];
  for (const [profileType, series] of seriesByType(columns)) {
    const rollup = rollUpType(columns, { profileType, series, firstRow }, memory);
    if (rollup) rollups.push(rollup);
  }
  return rollups;
}

interface TypeRows {
  readonly profileType: string;
  readonly series: readonly number[];
  /**
   * The index of the first row of each series. An extra entry at the end holds the total number of
   * rows.
   */
  readonly firstRow: Uint32Array;
}

function rollUpType(
  { rows, samples, symbols }: ProfileColumns,
  { profileType, series, firstRow }: TypeRows,
  memory: Memory,
): Rollup | undefined {
  const sums = new ExactSums(symbols.stacktraces.parent.length, memory);
  const total = new ExactSums(1, memory);
  let rowCount = 0;
  let sampleCount = 0;
  for (const each of series) {
    const range = { first: firstRow[each]!, end: firstRow[each + 1]! };
    addTotals(total, rows, range);
    rowCount += range.end - range.first;
    sampleCount += addSamples(sums, samples, {
      first: rows.firstSample[range.first]!,
      end: rows.firstSample[range.end]!,
    });
  }
  const { low, high } = sums;
  const count = countSums(low, high);
  if (count * MIN_SAMPLES_PER_SUM > sampleCount) return undefined;
  const rollup = { profileType, rowCount, ...pickSums({ low, high }, count, memory) };
  checkTotal(rollup, total);
  return rollup;
}

interface Range {
  readonly first: number;
  readonly end: number;
}

function addTotals(total: ExactSums, rows: RowColumns, { first, end }: Range): void {
  for (let row = first; row < end; row++) total.add(0, rows.total.low[row]!, rows.total.high?.[row]);
}

/**
 * Adds each sample in the range to the sum for its stack trace, and returns the number of samples
 * added.
 */
function addSamples(sums: ExactSums, { stacktrace, value }: SampleColumns, { first, end }: Range): number {
  const { low, high } = value;
  if (!high) for (let i = first; i < end; i++) sums.add(stacktrace[i]!, low[i]!);
  else for (let i = first; i < end; i++) sums.add(stacktrace[i]!, low[i]!, high[i]);
  return end - first;
}

function countSums(low: Float64Array, high: Float64Array | undefined): number {
  let count = 0;
  for (let i = 0; i < low.length; i++) if (low[i] !== 0 || (high && high[i] !== 0)) count++;
  return count;
}

function pickSums(
  { low, high }: ExactColumn,
  count: number,
  memory: Memory,
): Pick<Rollup, "stacktrace" | "value"> {
  const stacktrace = memory.uint32(count);
  const picked = { low: memory.float64(count), high: high && memory.float64(count) };
  for (let i = 0, to = 0; i < low.length; i++) {
    if (low[i] === 0 && !(high && high[i] !== 0)) continue;
    stacktrace[to] = i;
    picked.low[to] = low[i]!;
    if (picked.high) picked.high[to] = high![i]!;
    to++;
  }
  return { stacktrace, value: picked };
}

/**
 * Checks that a rollup's sums add up to the total of the rows it was built from. We have to catch a
 * mismatch now, because queries trust the rollup without reading the rows.
 */
function checkTotal({ value, profileType }: Rollup, total: ExactSums): void {
  const sum = sumOf(value);
  const isSame = sum.low === total.low[0] && sum.high === (total.high?.[0] ?? 0);
  invariant(isSame, `rollup: samples do not add up to the totals of their rows: type=${profileType}`);
}

/** Returns the sum of all values. */
export function sumOf({ low, high }: ExactColumn): { low: number; high: number } {
  const sum = new ExactSums(1);
  for (let i = 0; i < low.length; i++) sum.add(0, low[i]!, high?.[i]);
  return { low: sum.low[0]!, high: sum.high?.[0] ?? 0 };
}

/** Groups the indexes of a dataset's series by profile type. */
function seriesByType({ series }: ProfileColumns): Map<string, number[]> {
  const types = new Map<string, number[]>();
  for (const [number, { labels }] of series.entries()) {
    const type = labels.find(({ name }) => name === PROFILE_TYPE_LABEL)?.value ?? "";
    const numbers = types.get(type);
    if (numbers) numbers.push(number);
    else types.set(type, [number]);
  }
  return types;
}

export const PROFILE_TYPE_LABEL = "__profile_type__";

/**
 * Returns the index of the first row of each series. An extra entry at the end holds the total
 * number of rows.
 */
function firstRows({ series, rows }: ProfileColumns, memory: Memory): Uint32Array {
  const first = memory.uint32(series.length + 1);
  for (let row = 0; row < rows.count; row++) first[rows.series[row]! + 1]!++;
  for (let i = 0; i < series.length; i++) first[i + 1]! += first[i]!;
  return first;
}
