import { ExactSums, WORD } from "@hearth/columns";
import type { Labels } from "@hearth/labels";
import type { SampleGroup } from "@hearth/profile";
import { SPAN_ID_BYTES, TRACE_ID_BYTES, type LinkConverter } from "./link-converter.ts";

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

  /** Adds a sample. Its value may be negative, because a profile can be a diff of two others. */
  add(stacktrace: number, link: number, value: number | bigint): void {
    const key = stacktrace * this.#links.count + link;
    const known = this.#positions.get(key);
    if (known !== undefined) {
      this.values[known] = sumOf(this.values[known]!, value);
      return;
    }
    this.#positions.set(key, this.values.length);
    this.stacktraces.push(stacktrace);
    this.links.push(link);
    this.values.push(value);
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
