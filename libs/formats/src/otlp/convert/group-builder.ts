import { ExactSums, WORD } from "@hearth/columns";
import type { Labels } from "@hearth/labels";
import type { SampleGroup } from "@hearth/profile";
import type { OtlpLink, OtlpSamples } from "../export/otlp-export.ts";
import { indexOutOfRange, malformed } from "./converted-export.ts";

/** Collects the samples of one label set, summing those with the same stack trace and link. */
export class GroupBuilder {
  readonly labels: Labels;
  readonly #links: LinkConverter;
  readonly #positions = new Map<number, number>();
  stacktraces: number[] = [];
  links: number[] = [];
  /** The summed values. Sums above 2^53 are stored as bigints to keep them exact. */
  values: (number | bigint)[] = [];

  constructor(labels: Labels, links: LinkConverter) {
    this.labels = labels;
    this.#links = links;
  }

  /**
   * Adds a sample. Its value may be negative, because a profile can be a diff of two others.
   *
   * @returns false if it was merged into an earlier sample.
   */
  add(stacktrace: number, link: number, value: number | bigint): boolean {
    const key = stacktrace * this.#links.count + link;
    const known = this.#positions.get(key);
    if (known !== undefined) {
      this.values[known] = sumOf(this.values[known]!, value);
      return false;
    }
    this.#positions.set(key, this.values.length);
    this.stacktraces.push(stacktrace);
    this.links.push(link);
    this.values.push(value);
    return true;
  }

  /**
   * Removes the samples whose summed value is zero or negative. Call this once, after adding all
   * samples.
   *
   * @returns how many of the removed samples were negative.
   */
  dropNegative(): number {
    if (this.values.every((value) => value > 0)) return 0;
    const negativeCount = this.values.filter((value) => value < 0).length;
    const isKept = this.values.map((value) => value > 0);
    this.stacktraces = this.stacktraces.filter((_, index) => isKept[index]);
    this.links = this.links.filter((_, index) => isKept[index]);
    this.values = this.values.filter((_, index) => isKept[index]);
    return negativeCount;
  }

  build(): SampleGroup {
    const count = this.values.length;
    const value = new ExactSums(count);
    for (let i = 0; i < count; i++) {
      const each = this.values[i]!;
      if (typeof each === "number" && each < WORD) value.add(i, each);
      else value.add(i, Number(BigInt(each) % BigInt(WORD)), Number(BigInt(each) / BigInt(WORD)));
    }
    return {
      labels: this.labels,
      count,
      stacktrace: new Uint32Array(this.stacktraces),
      values: [value],
      spanId: this.#ids(SPAN_ID_BYTES, (link) => this.#links.spanId(link)),
      traceId: this.#ids(TRACE_ID_BYTES, (link) => this.#links.traceId(link)),
    };
  }

  #ids(sizeBytes: number, idOf: (link: number) => Uint8Array): Uint8Array | undefined {
    if (this.links.every((link) => link === 0)) return undefined;
    const ids = new Uint8Array(sizeBytes * this.links.length);
    for (const [index, link] of this.links.entries()) ids.set(idOf(link), index * sizeBytes);
    return ids;
  }
}

function sumOf(a: number | bigint, b: number | bigint): number | bigint {
  if (typeof a === "number" && typeof b === "number") {
    const sum = a + b;
    if (Number.isSafeInteger(sum)) return sum;
  }
  return BigInt(a) + BigInt(b);
}

const SPAN_ID_BYTES = 8;
const TRACE_ID_BYTES = 16;

/**
 * Deduplicates an export's span links by giving equal links the same number. Number 0 means that
 * there is no link. A trace or span ID with the wrong length is treated as missing.
 */
export class LinkConverter {
  readonly #numbers: Uint32Array;
  readonly #spanIds: Uint8Array[] = [new Uint8Array(SPAN_ID_BYTES)];
  readonly #traceIds: Uint8Array[] = [new Uint8Array(TRACE_ID_BYTES)];

  constructor(links: readonly OtlpLink[]) {
    const known = new Map([["".padEnd(TRACE_ID_BYTES + SPAN_ID_BYTES, "\u0000"), 0]]);
    this.#numbers = Uint32Array.from(links, ({ traceId, spanId }) => {
      const trace = sized(traceId, TRACE_ID_BYTES);
      const span = sized(spanId, SPAN_ID_BYTES);
      const key = Buffer.concat([trace, span]).toString("latin1");
      const number = known.get(key) ?? this.#spanIds.length;
      if (number === this.#spanIds.length) {
        known.set(key, number);
        this.#spanIds.push(span);
        this.#traceIds.push(trace);
      }
      return number;
    });
    // Link index 0 always means that the sample has no link.
    if (this.#numbers.length > 0) this.#numbers[0] = 0;
  }

  /** The number of distinct span links, including link 0, which means "no link". */
  get count(): number {
    return this.#spanIds.length;
  }

  /**
   * Maps an index in the export's link table to a link number. Identical links share the same
   * number.
   *
   * @throws {RejectedProfile} if the index is out of range.
   */
  number(index: number): number {
    if (index === 0) return 0;
    const number = this.#numbers[index];
    if (number !== undefined) return number;
    throw indexOutOfRange("link", index, { table: "link_table", count: this.#numbers.length });
  }

  spanId(number: number): Uint8Array {
    return this.#spanIds[number]!;
  }

  traceId(number: number): Uint8Array {
    return this.#traceIds[number]!;
  }
}

function sized(id: Uint8Array, sizeBytes: number): Uint8Array {
  return id.length === sizeBytes ? id : new Uint8Array(sizeBytes);
}

export interface ValueRules {
  /**
   * The factor by which each value is multiplied. It is the sampling period when CPU sample counts
   * are converted to CPU time, and 1 otherwise.
   */
  readonly scale: bigint;
  /** Whether a sample may have several values without a timestamp for each, as in off-CPU. */
  readonly hasManyValues: boolean;
}

const INT64_LIMIT = 2n ** 63n;

/**
 * Returns the total value of sample `index`. This is the sum of its values or, if it has none, the
 * number of its timestamps. A sample with several values must have one timestamp per value, except
 * in off-CPU profiles.
 *
 * @returns the exact total, which may be negative. Totals above 2^53 are returned as bigints.
 * @throws {RejectedProfile} if the numbers of values and timestamps don't match, or if the total
 *   does not fit in 64 bits.
 */
export function sampleValue(samples: OtlpSamples, index: number, rules: ValueRules): number | bigint {
  const { valueCount, timestampCount } = samples;
  const values = valueCount[index]!;
  const timestamps = timestampCount[index]!;
  if (values === 0 && timestamps === 0)
    throw malformed("sample has neither values nor timestamps", "send at least one of them");
  if (values > 1 && values !== timestamps && !rules.hasManyValues) {
    throw malformed(
      `sample has ${values} values and ${timestamps} timestamps`,
      "send one value, or one for each timestamp",
    );
  }
  const sum = values === 0 ? timestamps : sumOfValues(samples, index);
  return rules.scale === 1n ? inRange(sum) : scaled(sum, rules.scale);
}

function sumOfValues({ value, wideValue }: OtlpSamples, index: number): number | bigint {
  return wideValue.get(index) ?? value[index]!;
}

function scaled(value: number | bigint, scale: bigint): number | bigint {
  const product = Number(value) * Number(scale);
  return Number.isSafeInteger(product) ? product : inRange(BigInt(value) * scale);
}

function inRange(value: number | bigint): number | bigint {
  if (typeof value === "number" || (value < INT64_LIMIT && value >= -INT64_LIMIT)) return value;
  throw malformed(
    `sample value does not fit in 64 bits: value=${value} (event counts are multiplied by the period)`,
  );
}
