import { toBinary } from "@bufbuild/protobuf";
import { WireWriter } from "@hearth/columns/protobuf";
import type { Labels } from "@hearth/labels";
import { writeLabels } from "@hearth/labels/sets";
import {
  type Exemplar,
  ExemplarSchema,
  TimeSeriesReportSchema,
  TimeSeriesSchema,
} from "@hearth/proto/hearth/query/v1";
import type { ResponseLimit } from "@hearth/runtime";

const FIELDS = TimeSeriesSchema.field;
const TWO_32 = 2 ** 32;

/** A `TimeSeries` of `query.proto`, whose points have numbers instead of BigInts. */
export interface StreamedSeries {
  readonly labels: Labels;
  readonly buckets: readonly number[];
  readonly sums: readonly number[];
  readonly counts: readonly number[];
  /** These are built one at a time too, because each has a copy of its labels. */
  readonly exemplars: Iterable<Exemplar>;
  readonly functionSums?: readonly number[];
  readonly presentMs?: readonly number[];
}

/**
 * Encodes a `TimeSeriesReport`, one series at a time. The generated code would need objects for all
 * series at once, and a `bigint` for each point.
 *
 * @throws {InvalidArgumentError} if the report exceeds `limit`.
 */
export function encodeTimeSeries(
  all: Iterable<StreamedSeries>,
  limit: ResponseLimit,
): Uint8Array<ArrayBuffer> {
  const writer = new WireWriter(1024, limit.check);
  for (const series of all) {
    const { labels, buckets, sums, counts, exemplars, functionSums = [] } = series;
    const start = writer.begin(TimeSeriesReportSchema.field.series.number);
    writeLabels(writer, labels);
    writeIntegers(writer, FIELDS.bucket.number, buckets);
    writer.doubles(FIELDS.sum.number, sums);
    writeIntegers(writer, FIELDS.count.number, counts);
    for (const exemplar of exemplars)
      writer.bytes(FIELDS.exemplars.number, toBinary(ExemplarSchema, exemplar));
    writer.doubles(FIELDS.functionSum.number, functionSums);
    writer.doubles(FIELDS.presentMs.number, series.presentMs ?? []);
    writer.end(start);
  }
  limit.check(writer.sizeBytes);
  return writer.finish();
}

function writeIntegers(writer: WireWriter, field: number, values: readonly number[]): void {
  if (values.length === 0) return;
  const start = writer.begin(field);
  for (const value of values) writer.element(value >>> 0, Math.floor(value / TWO_32));
  writer.end(start);
}
