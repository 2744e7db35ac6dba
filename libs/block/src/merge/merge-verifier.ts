import { invariant } from "@hearth/errors";
import { ExactSums, exactToBigInt, LARGEST } from "@hearth/columns";
import { type ProfileRows, seriesKey } from "@hearth/profile";

/**
 * The counts and sums for one series. As everywhere in Hearth, the sums saturate at the largest
 * signed 64-bit integer.
 */
interface Tally {
  rows: number;
  samples: number;
  /** Sum of the rows' totals. */
  total: bigint;
}

/**
 * Verifies that a merge neither loses nor invents data. A mistake would be permanent, because the
 * source blocks are removed afterwards.
 *
 * It tallies the input rows that the merge keeps and compares them with the output. The row count,
 * sample count and sums must match exactly for every series, and therefore for every profile type.
 * The code that writes the block checks in turn that the sample values of each row (profile) add up
 * to its total.
 */
export class MergeVerifier {
  readonly #kept = new Map<string, Tally>();
  #rowsIn = 0;
  #rowsKept = 0;

  /**
   * Records the rows from one of the merge's inputs.
   *
   * @param kept - the indexes of the rows that the merge keeps.
   * @param deletedRows - the number of rows that were left out because of deletions.
   */
  add(columns: ProfileRows, kept: Uint32Array, deletedRows: number): void {
    this.#rowsIn += columns.rows.count - deletedRows;
    this.#rowsKept += kept.length;
    addTallies(this.#kept, columns, kept);
  }

  /**
   * Checks the result of the merge against the recorded input rows.
   *
   * @param droppedRows - the number of rows that the merge dropped as duplicates from retried
   *   pushes.
   * @throws {InvariantError} if any count or sum differs, in which case the result must be
   *   discarded.
   */
  check(merged: ProfileRows, droppedRows: number): void {
    const { rows } = merged;
    invariant(rows.count + droppedRows === this.#rowsIn, "merge: row counts do not add up");
    invariant(rows.count === this.#rowsKept, "merge: the number of kept rows differs");
    for (const [kept, actual] of this.#pairs(merged)) {
      invariant(actual.rows === kept.rows, "merge: the number of rows of a series differs");
      invariant(actual.samples === kept.samples, "merge: the number of samples of a series differs");
      checkSums(kept, actual);
    }
  }

  /**
   * Checks that the output, whose rows have been summed per time bucket, still matches the recorded
   * input.
   *
   * @throws {InvariantError} if summing changed the totals of a series, or increased its number of
   *   rows or samples.
   */
  checkSums(summed: ProfileRows): void {
    for (const [kept, actual] of this.#pairs(summed)) {
      invariant(actual.rows <= kept.rows, "merge: a series has more rows than before summing");
      invariant(actual.samples <= kept.samples, "merge: a series has more samples than before summing");
      checkSums(kept, actual);
    }
  }

  /** Returns the expected and the actual tally of each series. */
  #pairs(columns: ProfileRows): readonly [Tally, Tally][] {
    const actual = new Map<string, Tally>();
    addTallies(
      actual,
      columns,
      Uint32Array.from({ length: columns.rows.count }, (_, row) => row),
    );
    invariant(actual.size === this.#kept.size, "merge: the number of series differs");
    return Array.from(this.#kept, ([series, kept]) => {
      const own = actual.get(series);
      invariant(own, "merge: a series was lost");
      return [kept, own];
    });
  }
}

function checkSums(kept: Tally, actual: Tally): void {
  invariant(actual.total === kept.total, "merge: the sum of totals of a series differs");
}

function addTallies(tallies: Map<string, Tally>, columns: ProfileRows, chosen: Uint32Array): void {
  const { rows } = columns;
  const seriesCount = columns.series.length;
  const rowCounts = new Float64Array(seriesCount);
  const sampleCounts = new Float64Array(seriesCount);
  const totals = new ExactSums(seriesCount);
  for (const row of chosen) {
    const series = rows.series[row]!;
    const first = rows.firstSample[row]!;
    const end = rows.firstSample[row + 1]!;
    rowCounts[series]!++;
    sampleCounts[series]! += end - first;
    totals.add(series, rows.total.low[row]!, rows.total.high?.[row]);
  }
  for (const [index, { labels }] of columns.series.entries()) {
    if (rowCounts[index] === 0) continue;
    const key = seriesKey(labels);
    const tally = tallies.get(key) ?? { rows: 0, samples: 0, total: 0n };
    tallies.set(key, {
      rows: tally.rows + rowCounts[index]!,
      samples: tally.samples + sampleCounts[index]!,
      total: atMostLargest(tally.total + exactToBigInt(totals, index)),
    });
  }
}

function atMostLargest(sum: bigint): bigint {
  return sum < LARGEST ? sum : LARGEST;
}
