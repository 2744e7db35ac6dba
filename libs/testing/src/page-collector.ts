import type { RowColumns, SampleColumns, SamplePage } from "@hearth/profile";

/** Copies the samples of pages, and joins them in the order of their rows. */
export class PageCollector {
  readonly #byRow = new Map<number, SampleColumns>();

  add({ rows, selected, samples: { stacktrace, value, spanId, traceId } }: SamplePage): void {
    for (const row of selected) {
      if (this.#byRow.has(row)) throw new Error(`row ${row} is in two pages`);
      const [first, end] = [rows.firstSample[row]!, rows.firstSample[row + 1]!];
      this.#byRow.set(row, {
        count: end - first,
        stacktrace: stacktrace.slice(first, end),
        value: { low: value.low.slice(first, end), high: value.high?.slice(first, end) },
        spanId: spanId?.slice(first * 8, end * 8),
        traceId: traceId?.slice(first * 16, end * 16),
      });
    }
  }

  /** Rows that were in no page get no samples. */
  build(rows: RowColumns): { rows: RowColumns; samples: SampleColumns } {
    const firstSample = new Uint32Array(rows.count + 1);
    for (let row = 0; row < rows.count; row++)
      firstSample[row + 1] = firstSample[row]! + (this.#byRow.get(row)?.count ?? 0);
    const count = firstSample[rows.count]!;
    const [stacktrace, low] = [new Uint32Array(count), new Float64Array(count)];
    let high: Float64Array | undefined;
    let spanId: Uint8Array | undefined;
    let traceId: Uint8Array | undefined;
    for (const [row, own] of this.#byRow) {
      const at = firstSample[row]!;
      stacktrace.set(own.stacktrace, at);
      low.set(own.value.low, at);
      if (own.value.high) (high ??= new Float64Array(count)).set(own.value.high, at);
      if (own.spanId) (spanId ??= new Uint8Array(count * 8)).set(own.spanId, at * 8);
      if (own.traceId) (traceId ??= new Uint8Array(count * 16)).set(own.traceId, at * 16);
    }
    return {
      rows: { ...rows, firstSample },
      samples: { count, stacktrace, value: { low, high }, spanId, traceId },
    };
  }
}
