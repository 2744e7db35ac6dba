import { create, toBinary } from "@bufbuild/protobuf";
import { WireWriter } from "@hearth/columns/protobuf";
import { writeLabels } from "@hearth/labels/sets";
import { ExemplarSchema, TimeSeriesReportSchema, TimeSeriesSchema } from "@hearth/proto/hearth/query/v1";
import type { ResponseLimit } from "@hearth/runtime";
import type { Exemplar, TimeSeries } from "../../leaf/leaf-request.ts";

const FIELDS = TimeSeriesSchema.field;
const TWO_32 = 2 ** 32;

/**
 * Encodes a `TimeSeriesReport`, one series at a time. The generated code would need objects for all
 * series at once, and a `bigint` for each point.
 *
 * @throws {InvalidArgumentError} if the report exceeds `limit`.
 */
export function encodeTimeSeries(all: Iterable<TimeSeries>, limit: ResponseLimit): Uint8Array<ArrayBuffer> {
  const writer = new WireWriter(1024, limit.check);
  for (const series of all) {
    const { labels, buckets, sums, counts, exemplars, functionSums = [] } = series;
    const start = writer.begin(TimeSeriesReportSchema.field.series.number);
    writeLabels(writer, labels);
    writeIntegers(writer, FIELDS.bucket.number, buckets);
    writer.doubles(FIELDS.sum.number, sums);
    writeIntegers(writer, FIELDS.count.number, counts);
    for (const exemplar of exemplars) writer.bytes(FIELDS.exemplars.number, encodeExemplar(exemplar));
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

function encodeExemplar({ bucket, timeMs, labels, ...rest }: Exemplar): Uint8Array {
  const fields = { ...rest, bucket: BigInt(bucket), timeMs: BigInt(timeMs), labels: [...labels] };
  return toBinary(ExemplarSchema, create(ExemplarSchema, fields));
}
