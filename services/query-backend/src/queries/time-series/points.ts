import { toBinary } from "@bufbuild/protobuf";
import { grown } from "@hearth/columns";
import { WireWriter } from "@hearth/columns/protobuf";
import { InvalidArgumentError } from "@hearth/errors";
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
import { type ResponseLimit, scaledLimit } from "@hearth/runtime";
import { PairInterner } from "@hearth/symbols";

/** With a tiny step, a few profiles could make any number of points. Each takes about 50 bytes. */
const MAX_POINTS = scaledLimit(2 ** 23);

/** A reported point takes at least this much for its bucket, sum and count. */
const POINT_BYTES = 10;

/**
 * The points of the time series of one leaf (a backend's share of a query). Each pair of a group
 * (one series of the result) and a time bucket gets a point number, which indexes the arrays.
 *
 * A _wide_ point stands for several buckets, and its values count in each of them. Its width is a
 * power of two, and it starts at a multiple of that, as in a segment tree. So any run of buckets
 * takes only a few wide points, which other runs share. A difference array would need fewer, but
 * subtracting a huge value where it ends would leave its rounding error in all later buckets.
 */
export class Points {
  readonly steps: Steps;
  readonly functionCount: number;
  /** These two are replaced by longer arrays when points are added. */
  sums: Float64Array = new Float64Array(0);
  counts: Float64Array = new Float64Array(0);
  /** For each point in turn, the sum of each of the query's functions. */
  #functionSums = new Float64Array(0);
  /** The pairs of a bucket and a width in use. They get small numbers, as they may exceed 32 bits. */
  readonly #buckets: number[] = [];
  readonly #widths: number[] = [];
  readonly #bucketNumbers = new Map<number, number>();
  readonly #points = new PairInterner();

  constructor(query: TimeSeriesQuery) {
    this.steps = stepsOf(query);
    this.functionCount = query.functions.length;
  }

  get count(): number {
    return this.#points.count;
  }

  get hasWidePoints(): boolean {
    return this.#widths.some((width) => width > 1);
  }

  /** Finds or adds the point whose bucket contains `timeMs`. */
  atTime(group: number, timeMs: number): number {
    return this.#at(group, timeBucket(timeMs, this.steps), 1);
  }

  /** Finds or adds the widest point that starts at `bucket`, and has at most `maxWidth` buckets. */
  widestAt(group: number, bucket: number, maxWidth: number): number {
    let width = 1 << (31 - Math.clz32(Math.min(maxWidth, 2 ** 30)));
    // The lowest bit that is set tells the largest power of two that divides the bucket.
    if ((bucket & (width - 1)) !== 0) width = bucket & -bucket;
    return this.#at(group, bucket, width);
  }

  groupOf(point: number): number {
    return this.#points.first[point]!;
  }

  /** Returns the point's first bucket. */
  bucketOf(point: number): number {
    return this.#buckets[this.#points.second[point]!]!;
  }

  widthOf(point: number): number {
    return this.#widths[this.#points.second[point]!]!;
  }

  /** @param sums - for each row in turn, the sum of each function. Those of `row` are added. */
  addFunctions(point: number, sums: Float64Array, row: number, factor: number): void {
    for (let i = 0, count = this.functionCount; i < count; i++)
      this.#functionSums[point * count + i]! += factor * sums[row * count + i]!;
  }

  /**
   * Links the points of each group, and returns a function that lists them in the order of time. A
   * wide point comes before those within it.
   */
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
      return points.sort((a, b) => this.bucketOf(a) - this.bucketOf(b) || this.widthOf(b) - this.widthOf(a));
    };
  }

  /**
   * Checks the size of a report before its wide points are written out.
   *
   * @param pointsOf - the result of {@link byGroup}.
   * @throws {InvalidArgumentError} if there are too many buckets, or if they exceed `limit`.
   */
  checkSize(
    groups: Iterable<number>,
    pointsOf: (group: number) => readonly number[],
    limit: ResponseLimit,
  ): void {
    let count = 0;
    for (const group of groups) {
      let reached = -Infinity;
      for (const point of pointsOf(group)) {
        if (this.bucketOf(point) < reached) continue;
        count += this.widthOf(point);
        reached = this.bucketOf(point) + this.widthOf(point);
      }
    }
    checkPointCount(count);
    limit.check(count * (POINT_BYTES + 8 * this.functionCount));
  }

  /**
   * Turns points, which may lie within wider ones, into runs of buckets that have equal values.
   *
   * @param points - those of one group, from {@link byGroup}. Their values are overwritten.
   */
  runsOf(points: readonly number[]): RunLengthEncoded {
    const { functionCount } = this;
    const runs: Record<keyof RunLengthEncoded, number[]> = {
      buckets: [],
      widths: [],
      sums: [],
      counts: [],
      functionSums: [],
    };
    // The points that contain `bucket`, the widest first. Each includes the values of those before.
    const open: number[] = [];
    let bucket = 0;
    const advanceTo = (target: number): void => {
      for (; open.length > 0; open.pop()) {
        const point = open.at(-1)!;
        const end = this.bucketOf(point) + this.widthOf(point);
        const width = Math.min(end, target) - bucket;
        if (width > 0) {
          runs.buckets.push(bucket);
          runs.widths.push(width);
          runs.sums.push(this.sums[point]!);
          runs.counts.push(Math.round(this.counts[point]!));
          for (let i = 0; i < functionCount; i++)
            runs.functionSums.push(this.#functionSums[point * functionCount + i]!);
          bucket += width;
        }
        if (end > target) break;
      }
      bucket = target;
    };
    for (const point of points) {
      advanceTo(this.bucketOf(point));
      if (open.length > 0) {
        const outer = open.at(-1)!;
        this.sums[point]! += this.sums[outer]!;
        this.counts[point]! += this.counts[outer]!;
        this.addFunctions(point, this.#functionSums, outer, 1);
      }
      open.push(point);
    }
    advanceTo(Infinity);
    return runs;
  }

  #at(group: number, bucket: number, width: number): number {
    // No two wide points have the same middle.
    const key = width === 1 ? bucket : -(bucket + width / 2);
    let number = this.#bucketNumbers.get(key);
    if (number === undefined) {
      this.#bucketNumbers.set(key, (number = this.#buckets.push(bucket) - 1));
      this.#widths.push(width);
    }
    const point = this.#points.intern(group, number);
    if (point === this.sums.length) {
      this.sums = grown(this.sums, point + 1);
      this.counts = grown(this.counts, point + 1);
      this.#functionSums = grown(this.#functionSums, this.sums.length * this.functionCount);
    }
    return point;
  }
}

/** @throws {InvalidArgumentError} if a leaf must not have that many points. */
export function checkPointCount(count: number): void {
  if (count <= MAX_POINTS) return;
  throw new InvalidArgumentError(
    `the time series have too many points: limit=${MAX_POINTS}; use a larger step, or group by fewer labels`,
  );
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

/** Runs of buckets that have equal values, in the order of time. */
interface RunLengthEncoded {
  /** The first bucket of each run. */
  readonly buckets: readonly number[];
  /** The number of buckets in each run. By default, it is 1. */
  readonly widths?: readonly number[];
  readonly sums: readonly number[];
  readonly counts: readonly number[];
  /** For each run in turn, the sum of each function. */
  readonly functionSums?: readonly number[];
}

/** A `TimeSeries` of `query.proto`, whose points have numbers instead of BigInts. */
export interface StreamedSeries extends RunLengthEncoded {
  readonly labels: Labels;
  /** These are built one at a time too, because each has a copy of its labels. */
  readonly exemplars: Iterable<Exemplar>;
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
    const { labels, buckets, widths = [], sums, counts, exemplars, functionSums = [] } = series;
    const start = writer.begin(TimeSeriesReportSchema.field.series.number);
    writeLabels(writer, labels);
    writeIntegers(writer, FIELDS.bucket.number, buckets, widths, 1);
    writeDoubles(writer, FIELDS.sum.number, sums, widths);
    writeIntegers(writer, FIELDS.count.number, counts, widths, 0);
    for (const exemplar of exemplars)
      writer.bytes(FIELDS.exemplars.number, toBinary(ExemplarSchema, exemplar));
    writeDoubles(writer, FIELDS.functionSum.number, functionSums, widths);
    writer.doubles(FIELDS.presentMs.number, series.presentMs ?? []);
    writer.end(start);
  }
  limit.check(writer.sizeBytes);
  return writer.finish();
}

/** @param increment - what is added to a run's value from one of its buckets to the next. */
function writeIntegers(
  writer: WireWriter,
  field: number,
  values: readonly number[],
  widths: readonly number[],
  increment: number,
): void {
  if (values.length === 0) return;
  const start = writer.begin(field);
  for (let run = 0; run < values.length; run++) {
    for (let value = values[run]!, left = widths[run] ?? 1; left > 0; left--, value += increment)
      writer.element(value >>> 0, value < TWO_32 ? 0 : Math.floor(value / TWO_32));
  }
  writer.end(start);
}

/** @param values - the same number of values for each run. They are repeated for each bucket. */
function writeDoubles(
  writer: WireWriter,
  field: number,
  values: readonly number[],
  widths: readonly number[],
): void {
  if (values.length === 0 || widths.every((width) => width === 1)) return writer.doubles(field, values);
  const perRun = values.length / widths.length;
  const view = new DataView(new ArrayBuffer(8 * perRun * widths.reduce((sum, width) => sum + width)));
  for (let run = 0, at = 0; run < widths.length; run++) {
    for (let left = widths[run]!; left > 0; left--)
      for (let i = 0; i < perRun; i++, at += 8) view.setFloat64(at, values[run * perRun + i]!, true);
  }
  writer.bytes(field, new Uint8Array(view.buffer));
}
