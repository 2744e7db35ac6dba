import { grown } from "@hearth/columns";
import { PairInterner } from "@hearth/symbols";
import type { TimeSeriesQuery } from "../../leaf/leaf-request.ts";

/** The points of a leaf's time series. A point is a number for a group and a time bucket. */
export class Points {
  readonly functionCount: number;
  /** These two are replaced by longer arrays when points are added. */
  sums: Float64Array = new Float64Array(0);
  counts: Float64Array = new Float64Array(0);
  /** For each point in turn, the sum of each of the query's functions. */
  #functionSums = new Float64Array(0);
  readonly #query: TimeSeriesQuery;
  /** The time buckets in use. They get small numbers, because they may exceed 32 bits. */
  readonly #buckets: number[] = [];
  readonly #bucketNumbers = new Map<number, number>();
  readonly #points = new PairInterner();

  constructor(query: TimeSeriesQuery) {
    this.#query = query;
    this.functionCount = query.functions?.length ?? 0;
  }

  get count(): number {
    return this.#points.count;
  }

  /** Finds or adds the point whose bucket contains `timeMs`. */
  atTime(group: number, timeMs: number): number {
    const bucket = timeBucket(timeMs, this.#query);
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

/** Returns the index of the time bucket that contains `timeMs`. */
export function timeBucket(
  timeMs: number,
  { originMs, stepMs }: Pick<TimeSeriesQuery, "originMs" | "stepMs">,
): number {
  return Math.max(0, Math.ceil((timeMs - originMs) / stepMs));
}
