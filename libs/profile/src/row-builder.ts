import { heap, type Memory, ExactSums, type ExactColumn } from "@hearth/columns";
import { invariant } from "@hearth/errors";
import type { Labels } from "@hearth/labels";
import type { Symbols } from "@hearth/symbols";

import type { ProfileColumns, RowColumns, SampleColumns, Series } from "./profile-columns.ts";
import {
  seriesKey,
  seriesOf,
  type SeriesLabelRules,
  type SeriesType,
  type TypeAndUnit,
} from "./series-labels.ts";

/** Properties that all samples of a pushed profile share. */
export interface ProfileHeader {
  /** The profile's sample types. Each sample has one value per type. */
  readonly sampleTypes: readonly TypeAndUnit[];
  readonly periodType: TypeAndUnit | undefined;
  /** Sampling period in units of the period type; 0 if unknown. */
  readonly period: number;
  readonly timeNanos: bigint;
  readonly durationNanos: number;
  /** The result of `senderOf`. */
  readonly sender: number;
  /** The 16-byte profile ID, as computed by `profileIdOf`. */
  readonly profileId: Uint8Array;
}

/** The samples in a profile that share the same labels. */
export interface SampleGroup {
  /**
   * The profile's labels, such as `__name__` and `service_name`, combined with the samples' own
   * labels. Names must be unique. The labels that describe the profile type are added later.
   */
  readonly labels: Labels;
  /** The number of samples. No two have the same stack trace, span ID and trace ID. */
  readonly count: number;
  /** Index of each sample's stack trace. */
  readonly stacktrace: Uint32Array;
  /** One column of values per sample type. Only positive values are copied into rows. */
  readonly values: readonly ExactColumn[];
  /** Each sample's 8-byte span ID, or zeros. Undefined if no sample has a span ID. */
  readonly spanId: Uint8Array | undefined;
  /** Each sample's 16-byte trace ID, or zeros. Undefined if no sample has a trace ID. */
  readonly traceId: Uint8Array | undefined;
}

/**
 * A row that `build` is going to create. It covers one sample type in one sample group.
 * `sampleCount` counts only the samples with a positive value.
 */
interface PlannedRow {
  readonly header: ProfileHeader;
  readonly group: SampleGroup;
  readonly values: ExactColumn;
  readonly seriesIndex: number;
  readonly sampleCount: number;
}

const NANOS_PER_MS = 1_000_000n;

/**
 * Builds rows from the profiles of one service. Each combination of sample type and label set
 * becomes a row, and the row's series gets the profile type labels and a fingerprint. Only samples
 * with a positive value are kept, and rows that would be empty are left out.
 */
export class RowBuilder {
  readonly #rules: SeriesLabelRules;
  readonly #memory: Memory;
  readonly #series: Series[] = [];
  readonly #seriesIndexes = new Map<string, number>();
  /**
   * Caches the most recently used series for each label set. The profiles of an OTLP export share
   * their label and type objects, so a lookup by object identity saves building the same series
   * again for each profile.
   */
  readonly #latest = new Map<Labels, { readonly type: SeriesType; readonly index: number }>();
  readonly #rows: PlannedRow[] = [];

  /** Creates a builder that allocates its columns from `memory`. */
  constructor(rules: SeriesLabelRules, memory: Memory = heap) {
    this.#rules = rules;
    this.#memory = memory;
  }

  /**
   * Adds a row for each sample type that has positive values in `group`. The group is not copied,
   * so it must not be modified before {@link build} is called.
   */
  add(header: ProfileHeader, group: SampleGroup): void {
    invariant(
      group.values.length === header.sampleTypes.length,
      "row builder: a group must have one column of values per sample type",
    );
    for (const [index, values] of group.values.entries()) {
      const sampleCount = countPositive(values, group.count);
      if (sampleCount === 0) continue;
      const sampleType = header.sampleTypes[index]!;
      const seriesIndex = this.#seriesIndex(group.labels, { sampleType, periodType: header.periodType });
      this.#rows.push({ header, group, values, seriesIndex, sampleCount });
    }
  }

  get rowCount(): number {
    return this.#rows.length;
  }

  /**
   * Builds the columns for all rows added so far.
   *
   * @param symbols - the symbols that the groups' stack trace indexes refer to.
   */
  build(symbols: Symbols): ProfileColumns {
    const firstSample = this.#memory.uint32(this.#rows.length + 1);
    for (const [index, row] of this.#rows.entries())
      firstSample[index + 1] = firstSample[index]! + row.sampleCount;
    const samples = this.#buildSamples(firstSample[this.#rows.length]!);
    const rows = this.#buildRows(firstSample, samples.value);
    return { series: this.#series, rows, samples, symbols };
  }

  #seriesIndex(labels: Labels, type: SeriesType): number {
    const latest = this.#latest.get(labels);
    if (latest?.type.sampleType === type.sampleType && latest.type.periodType === type.periodType)
      return latest.index;
    const index = this.#internSeries(seriesOf(labels, type, this.#rules));
    this.#latest.set(labels, { type, index });
    return index;
  }

  #internSeries(series: Series): number {
    const key = seriesKey(series.labels);
    const known = this.#seriesIndexes.get(key);
    if (known !== undefined) return known;
    this.#seriesIndexes.set(key, this.#series.length);
    return this.#series.push(series) - 1;
  }

  #buildRows(firstSample: Uint32Array, value: ExactColumn): RowColumns {
    const count = this.#rows.length;
    const total = new ExactSums(count, this.#memory);
    for (let row = 0; row < count; row++) addTo(total, row, value, firstSample[row]!, firstSample[row + 1]!);
    const columns = {
      count,
      series: this.#memory.uint32(count),
      timeMs: this.#memory.float64(count),
      timeRestNanos: this.#memory.uint32(count),
      profileId: this.#memory.uint8(16 * count),
      total: { low: total.low, high: total.high },
      firstSample,
      period: this.#memory.float64(count),
      durationNanos: this.#memory.float64(count),
      sender: this.#memory.uint32(count),
    };
    for (const [index, { header, seriesIndex }] of this.#rows.entries()) {
      columns.series[index] = seriesIndex;
      columns.timeMs[index] = Number(header.timeNanos / NANOS_PER_MS);
      columns.timeRestNanos[index] = Number(header.timeNanos % NANOS_PER_MS);
      columns.profileId.set(header.profileId, 16 * index);
      columns.period[index] = header.period;
      columns.durationNanos[index] = header.durationNanos;
      columns.sender[index] = header.sender;
    }
    return columns;
  }

  #buildSamples(count: number): SampleColumns {
    const isWide = this.#rows.some(({ values }) => values.high !== undefined);
    const hasSpans = this.#rows.some(({ group }) => group.spanId !== undefined);
    const hasTraces = this.#rows.some(({ group }) => group.traceId !== undefined);
    const columns = {
      count,
      stacktrace: this.#memory.uint32(count),
      value: { low: this.#memory.float64(count), high: isWide ? this.#memory.float64(count) : undefined },
      spanId: hasSpans ? this.#memory.uint8(8 * count) : undefined,
      traceId: hasTraces ? this.#memory.uint8(16 * count) : undefined,
    };
    let position = 0;
    for (const row of this.#rows) {
      copySamples(row, columns, position);
      position += row.sampleCount;
    }
    return columns;
  }
}

function countPositive({ low, high }: ExactColumn, count: number): number {
  let positive = 0;
  for (let i = 0; i < count; i++) {
    if (low[i]! > 0 || (high !== undefined && high[i]! > 0)) positive++;
  }
  return positive;
}

/** Copies a row's nonzero samples into the output columns, starting at index `start`. */
function copySamples({ group, values }: PlannedRow, to: SampleColumns, start: number): void {
  const { low, high } = values;
  let position = start;
  for (let i = 0; i < group.count; i++) {
    const highPart = high === undefined ? 0 : high[i]!;
    if (low[i] === 0 && highPart === 0) continue;
    to.stacktrace[position] = group.stacktrace[i]!;
    to.value.low[position] = low[i]!;
    if (to.value.high !== undefined) to.value.high[position] = highPart;
    if (group.spanId !== undefined) to.spanId!.set(group.spanId.subarray(8 * i, 8 * i + 8), 8 * position);
    if (group.traceId !== undefined)
      to.traceId!.set(group.traceId.subarray(16 * i, 16 * i + 16), 16 * position);
    position++;
  }
}

function addTo(
  total: ExactSums,
  index: number,
  { low, high }: ExactColumn,
  start: number,
  end: number,
): void {
  for (let i = start; i < end; i++) total.add(index, low[i]!, high === undefined ? 0 : high[i]!);
}
