import { grown } from "@hearth/columns";
import { bytesTag, WireReader } from "@hearth/columns/protobuf";
import type { Label } from "@hearth/labels";
import { readLabel } from "@hearth/labels/sets";
import { TimeSeriesReportSchema, TimeSeriesSchema } from "@hearth/proto/hearth/query/v1";
import { StringInterner } from "@hearth/symbols";

const SERIES = bytesTag(TimeSeriesReportSchema.field.series.number);
const LABELS = bytesTag(TimeSeriesSchema.field.labels.number);
const BUCKETS = bytesTag(TimeSeriesSchema.field.bucket.number);
const SUMS = bytesTag(TimeSeriesSchema.field.sum.number);
const COUNTS = bytesTag(TimeSeriesSchema.field.count.number);
const EXEMPLARS = bytesTag(TimeSeriesSchema.field.exemplars.number);
const PRESENT = bytesTag(TimeSeriesSchema.field.presentMs.number);

/**
 * A fragment is what one report has of one series. It is described by four 32-bit words: its
 * report, its start and end in that report, and the series' next fragment or 0.
 */
const FRAGMENT_WORDS = 4;
const START = 1;
const END = 2;
const NEXT = 3;

/**
 * The points of a series in the order of the reports. A bucket (a step of time) may occur several
 * times.
 */
export interface ReportedPoints {
  readonly buckets: number[];
  readonly sums: number[];
  readonly counts: number[];
  /** Pairs of start and end, which may overlap. See `TimeSeries` in `query.proto`. */
  readonly presentMs: number[];
  /** These `Exemplar` messages stay encoded until their series is known to be needed. */
  readonly exemplars: Uint8Array[];
}

/**
 * An index of the series in encoded `TimeSeriesReport` messages. Series with the same labels get
 * one number, without being decoded, so that the few largest of very many are cheap to find. This
 * relies on how backends write a series: labels come first, and repeated numbers use protobuf's
 * packed encoding.
 */
export class ReportedSeries {
  readonly #readers: readonly WireReader[];
  readonly #views: readonly DataView[];
  /** Numbers the series by their encoded labels. */
  readonly #labels = new StringInterner();
  /** Fragments are numbered from 1. */
  #fragments = new Uint32Array(0);
  #fragmentCount = 0;
  #firstFragments = new Uint32Array(0);
  #lastFragments = new Uint32Array(0);

  constructor(reports: readonly Uint8Array[]) {
    this.#readers = reports.map((report) => new WireReader(report, { subject: "time series report" }));
    this.#views = reports.map(({ buffer, byteOffset, length }) => new DataView(buffer, byteOffset, length));
    for (const [report, reader] of this.#readers.entries()) {
      while (reader.position < reader.bytes.length) {
        const tag = reader.uint32();
        if (tag === SERIES) this.#addFragment(report, reader.nestedEnd(reader.bytes.length));
        else reader.skip(tag, reader.bytes.length);
      }
    }
  }

  /** Returns the numbers of all series, in ascending order. */
  numbers(): Uint32Array {
    return Uint32Array.from(this.#firstFragments.keys()).filter(
      (series) => this.#firstFragments[series] !== 0,
    );
  }

  labelsOf(series: number): Label[] {
    const { reader, end } = this.#open(this.#firstFragments[series]!);
    const labels: Label[] = [];
    while (reader.position < end && reader.uint32() === LABELS)
      labels.push(readLabel(reader, reader.nestedEnd(end)));
    return labels;
  }

  pointsOf(series: number): ReportedPoints {
    const points: ReportedPoints = { buckets: [], sums: [], counts: [], presentMs: [], exemplars: [] };
    for (
      let fragment = this.#firstFragments[series]!;
      fragment !== 0;
      fragment = this.#fragments[fragment * FRAGMENT_WORDS + NEXT]!
    ) {
      const { reader, view, end } = this.#open(fragment);
      while (reader.position < end) {
        const tag = reader.uint32();
        if (tag === BUCKETS) readIntegers(reader, reader.nestedEnd(end), points.buckets);
        else if (tag === COUNTS) readIntegers(reader, reader.nestedEnd(end), points.counts);
        else if (tag === SUMS) readDoubles(reader, view, reader.nestedEnd(end), points.sums);
        else if (tag === PRESENT) readDoubles(reader, view, reader.nestedEnd(end), points.presentMs);
        else if (tag === EXEMPLARS) points.exemplars.push(readBytes(reader, reader.nestedEnd(end)));
        else reader.skip(tag, end);
      }
      while (points.counts.length < points.buckets.length) points.counts.push(0);
    }
    return points;
  }

  #addFragment(report: number, end: number): void {
    const reader = this.#readers[report]!;
    const start = reader.position;
    let labelsEnd = start;
    while (reader.position < end && reader.uint32() === LABELS)
      reader.position = labelsEnd = reader.nestedEnd(end);
    reader.position = end;
    const series = this.#labels.intern(reader.bytes, start, labelsEnd);
    const fragment = ++this.#fragmentCount;
    this.#fragments = grown(this.#fragments, (fragment + 1) * FRAGMENT_WORDS);
    this.#fragments.set([report, start, end], fragment * FRAGMENT_WORDS);
    this.#firstFragments = grown(this.#firstFragments, series + 1);
    this.#lastFragments = grown(this.#lastFragments, series + 1);
    if (this.#firstFragments[series] === 0) this.#firstFragments[series] = fragment;
    else this.#fragments[this.#lastFragments[series]! * FRAGMENT_WORDS + NEXT] = fragment;
    this.#lastFragments[series] = fragment;
  }

  /** Moves the reader of a fragment's report to the start of that fragment. */
  #open(fragment: number): { reader: WireReader; view: DataView; end: number } {
    const at = fragment * FRAGMENT_WORDS;
    const report = this.#fragments[at]!;
    const reader = this.#readers[report]!;
    reader.position = this.#fragments[at + START]!;
    return { reader, view: this.#views[report]!, end: this.#fragments[at + END]! };
  }
}

function readBytes(reader: WireReader, end: number): Uint8Array {
  const bytes = reader.bytes.subarray(reader.position, end);
  reader.position = end;
  return bytes;
}

function readIntegers(reader: WireReader, end: number, target: number[]): void {
  while (reader.position < end) target.push(Number(reader.exactInt64()));
  reader.closeAt(end);
}

function readDoubles(reader: WireReader, view: DataView, end: number, target: number[]): void {
  for (; reader.position + 8 <= end; reader.position += 8)
    target.push(view.getFloat64(reader.position, true));
  reader.closeAt(end);
}
