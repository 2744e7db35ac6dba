import { toBinary } from "@bufbuild/protobuf";
import { grown } from "@hearth/columns";
import { WireWriter } from "@hearth/columns/protobuf";
import type { Labels } from "@hearth/labels";
import { writeLabels } from "@hearth/labels/sets";
import {
  type Exemplar,
  ExemplarSchema,
  type HeatmapQuery,
  type TimeSeriesQuery,
  TimeSeriesReportSchema,
  TimeSeriesSchema,
} from "@hearth/proto/hearth/query/v1";
import type { ResponseLimit } from "@hearth/runtime";
import { PairInterner } from "@hearth/symbols";

/**
 * The points of the time series of one leaf (a backend's share of a query). Each pair of a group
 * (one series of the result) and a time bucket gets a point number, which indexes the arrays.
 */
export class Points {
  readonly steps: Steps;
  readonly functionCount: number;
  /** These two are replaced by longer arrays when points are added. */
  sums: Float64Array = new Float64Array(0);
  counts: Float64Array = new Float64Array(0);
  /** For each point in turn, the sum of each of the query's functions. */
  #functionSums = new Float64Array(0);
  /** The time buckets in use. They get small numbers, because they may exceed 32 bits. */
  readonly #buckets: number[] = [];
  readonly #bucketNumbers = new Map<number, number>();
  readonly #points = new PairInterner();

  constructor(query: TimeSeriesQuery) {
    this.steps = stepsOf(query);
    this.functionCount = query.functions.length;
  }

  get count(): number {
    return this.#points.count;
  }

  /** Finds or adds the point whose bucket contains `timeMs`. */
  atTime(group: number, timeMs: number): number {
    const bucket = timeBucket(timeMs, this.steps);
    let number = this.#bucketNumbers.get(bucket);
    if (number === undefined) this.#bucketNumbers.set(bucket, (number = this.#buckets.push(bucket) - 1));
    const point = this.#points.intern(group, number);
    if (point === this.sums.length) {
      this.sums = grown(this.sums, point + 1);
      this.counts = grown(this.counts, point + 1);
      this.#functionSums = grown(this.#functionSums, this.sums.length * this.functionCount);
    }
    return point;
  }

  groupOf(point: number): number {
    return this.#points.first[point]!;
  }

  bucketOf(point: number): number {
    return this.#buckets[this.#points.second[point]!]!;
  }

  /** @param sums - for each row in turn, the sum of each function. Those of `row` are added. */
  addFunctions(point: number, sums: Float64Array, row: number, factor: number): void {
    for (let i = 0, count = this.functionCount; i < count; i++)
      this.#functionSums[point * count + i]! += factor * sums[row * count + i]!;
  }

  functionSumsOf(point: number): Float64Array {
    return this.#functionSums.subarray(point * this.functionCount, (point + 1) * this.functionCount);
  }

  /** Links the points of each group, and returns a function that lists them. */
  byGroup(groupCount: number): (group: number) => number[] {
    const { first: groupOf, count } = this.#points;
    const head = new Int32Array(groupCount).fill(-1);
    const next = new Int32Array(count);
    for (let point = count - 1; point >= 0; point--) {
      next[point] = head[groupOf[point]!]!;
      head[groupOf[point]!] = point;
    }
    return (group) => {
      const points: number[] = [];
      for (let point = head[group]!; point >= 0; point = next[point]!) points.push(point);
      return points;
    };
  }
}

/** The time buckets of a query as numbers, because its BigInts would slow down loops over rows. */
export interface Steps {
  readonly originMs: number;
  readonly stepMs: number;
}

export function stepsOf({ originMs, stepMs }: TimeSeriesQuery | HeatmapQuery): Steps {
  return { originMs: Number(originMs), stepMs: Number(stepMs) };
}

/** Returns the index of the time bucket that contains `timeMs`. Bucket 0 ends at `originMs`. */
export function timeBucket(timeMs: number, { originMs, stepMs }: Steps): number {
  return Math.max(0, Math.ceil((timeMs - originMs) / stepMs));
}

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
