import { ExactSums } from "@hearth/columns";
import { fingerprint } from "@hearth/labels";
import { finish, mix, SlotTable } from "@hearth/symbols";
import {
  areIdsEqual,
  selectIds,
  type ProfileColumns,
  type RowColumns,
  type SampleColumns,
  type Series,
} from "./profile-columns.ts";
import { ProfileMerger } from "./profile-merger.ts";
import { sumRowColumns, type SummedColumns } from "./row-sums.ts";
import { seriesKey } from "./series-key.ts";

/**
 * Sums all rows of each series into one row, counting duplicate rows only once. Samples with the
 * same stack trace, span ID and trace ID are added up.
 *
 * Each output row takes the earliest timestamp, the total duration and the largest period of its
 * input rows, and records how many profiles it stands for. Its profile ID is derived from the input
 * IDs and doesn't depend on their order.
 *
 * @param parts - validated profiles from one service, for example as returned by
 *   `decodeProfileColumns`.
 * @param withoutLabel - the name of a label to remove. Series that differ only in this label are
 *   combined.
 */
export function sumRows(parts: readonly ProfileColumns[], withoutLabel: string): ProfileColumns {
  const merger = new ProfileMerger();
  for (const part of parts) merger.add(part);
  const merged = merger.build();
  const { series, seriesOf } = removeLabel(merged.series, withoutLabel);
  const rowsOf = groupRows(merged.rows, seriesOf, series.length);
  const samples = new SampleSums(merged.samples);
  const firstSample = new Uint32Array(rowsOf.length + 1);
  for (const [index, rows] of rowsOf.entries()) {
    for (const row of rows) samples.addRow(merged.rows, row);
    firstSample[index + 1] = samples.endRow();
  }
  return {
    series,
    rows: { ...sumColumns(merged, rowsOf), series: Uint32Array.from(rowsOf.keys()), firstSample },
    samples: samples.build(),
    symbols: merged.symbols,
  };
}

/** Removes a label from every series, and merges any series that end up with identical labels. */
function removeLabel(all: readonly Series[], name: string): { series: Series[]; seriesOf: Uint32Array } {
  const series: Series[] = [];
  const indexes = new Map<string, number>();
  const seriesOf = new Uint32Array(all.length);
  for (const [index, each] of all.entries()) {
    const labels = each.labels.filter((label) => label.name !== name);
    const kept = labels.length === each.labels.length ? each : { labels, fingerprint: fingerprint(labels) };
    const key = seriesKey(labels);
    let known = indexes.get(key);
    if (known === undefined) indexes.set(key, (known = series.push(kept) - 1));
    seriesOf[index] = known;
  }
  return { series, seriesOf };
}

/** Groups the rows by series. */
function groupRows(rows: RowColumns, seriesOf: Uint32Array, seriesCount: number): number[][] {
  const groups: number[][] = Array.from({ length: seriesCount }, () => []);
  for (let row = 0; row < rows.count; row++) groups[seriesOf[rows.series[row]!]!]!.push(row);
  return groups;
}

function sumColumns(from: ProfileColumns, rowsOf: readonly (readonly number[])[]): SummedColumns {
  const target = new Uint32Array(from.rows.count);
  for (const [index, rows] of rowsOf.entries()) for (const row of rows) target[row] = index;
  const timeFrom = Uint32Array.from(rowsOf, (rows) =>
    rows.reduce((first, row) => (isEarlier(from.rows, row, first) ? row : first)),
  );
  return sumRowColumns(from, { target, timeFrom, periodOf: () => 0 });
}

function isEarlier(rows: RowColumns, a: number, b: number): boolean {
  return (rows.timeMs[a]! - rows.timeMs[b]! || rows.timeRestNanos[a]! - rows.timeRestNanos[b]!) < 0;
}

/** Builds the summed samples, one output row at a time. */
class SampleSums {
  readonly #from: SampleColumns;
  readonly #values: ExactSums;
  /**
   * For each output sample, the index of the first input sample that contributed to it. `build`
   * copies the stack trace, span ID and trace ID from that input sample.
   */
  readonly #sample: Uint32Array;
  #count = 0;
  #firstOfRow = 0;
  #table = new SlotTable();

  constructor(from: SampleColumns) {
    this.#from = from;
    this.#values = new ExactSums(from.count);
    this.#sample = new Uint32Array(from.count);
  }

  addRow({ firstSample }: RowColumns, row: number): void {
    const { value } = this.#from;
    for (let sample = firstSample[row]!; sample < firstSample[row + 1]!; sample++) {
      const hash = hashOf(this.#from, sample);
      let id = this.#table.find(hash, (known) =>
        this.#isEqual(this.#sample[this.#firstOfRow + known]!, sample),
      );
      if (id < 0) {
        id = this.#table.add(hash);
        this.#sample[this.#count++] = sample;
      }
      this.#values.add(this.#firstOfRow + id, value.low[sample]!, value.high?.[sample] ?? 0);
    }
  }

  /** Finishes the current output row, and returns where the next row's samples start. */
  endRow(): number {
    this.#table = new SlotTable();
    return (this.#firstOfRow = this.#count);
  }

  build(): SampleColumns {
    const count = this.#count;
    const chosen = this.#sample.subarray(0, count);
    const { low, high } = this.#values;
    return {
      count,
      stacktrace: chosen.map((sample) => this.#from.stacktrace[sample]!),
      value: { low: low.slice(0, count), high: high?.slice(0, count) },
      spanId: selectIds(this.#from.spanId, 8, chosen),
      traceId: selectIds(this.#from.traceId, 16, chosen),
    };
  }

  #isEqual(a: number, b: number): boolean {
    const { stacktrace, spanId, traceId } = this.#from;
    return stacktrace[a] === stacktrace[b] && areIdsEqual(spanId, 8, a, b) && areIdsEqual(traceId, 16, a, b);
  }
}

function hashOf({ stacktrace, spanId }: SampleColumns, sample: number): number {
  let hash = mix(0, stacktrace[sample]!);
  if (spanId) for (let i = 0; i < 8; i++) hash = mix(hash, spanId[8 * sample + i]!);
  return finish(hash);
}
