import { grown } from "@hearth/columns";
import type { OtlpSamples } from "./otlp-export.ts";
import { Uint32List } from "./uint32-list.ts";

/**
 * Builds the sample columns for both the binary and the JSON decoder. To add a sample, set its
 * fields on the builder and then call `end`.
 */
export class SamplesBuilder {
  readonly #stack = new Uint32List();
  readonly #link = new Uint32List();
  readonly #firstAttribute = new Uint32List();
  readonly #attribute = new Uint32List();
  readonly #valueCount = new Uint32List();
  readonly #timestampCount = new Uint32List();
  #value = new Float64Array(64);
  /** The sums that need a bigint, by sample. Their entry in `#value` is NaN. */
  readonly #wideValue = new Map<number, bigint>();

  /** The fields of the sample that is currently being built. */
  stack = 0;
  link = 0;
  timestampCount = 0;
  #valuesSeen = 0;
  #sum = 0;
  #wideSum: bigint | undefined;

  constructor() {
    this.#firstAttribute.append(0);
  }

  get count(): number {
    return this.#stack.count;
  }

  addAttribute(index: number): void {
    this.#attribute.append(index);
  }

  /** Adds a value to the current sample's sum. Pass a bigint for a value above 2^53. */
  addValue(value: number | bigint): void {
    this.#valuesSeen++;
    if (this.#wideSum === undefined && typeof value === "number") {
      const sum = this.#sum + value;
      if (Number.isSafeInteger(sum)) {
        this.#sum = sum;
        return;
      }
    }
    this.#wideSum = (this.#wideSum ?? BigInt(this.#sum)) + BigInt(value);
  }

  /** Completes the current sample and begins the next. */
  end(): void {
    const index = this.#stack.count;
    this.#stack.append(this.stack);
    this.#link.append(this.link);
    this.#firstAttribute.append(this.#attribute.count);
    this.#valueCount.append(this.#valuesSeen);
    this.#timestampCount.append(this.timestampCount);
    this.#value = grown(this.#value, index + 1);
    this.#value[index] = this.#wideSum === undefined ? this.#sum : Number.NaN;
    if (this.#wideSum !== undefined) this.#wideValue.set(index, this.#wideSum);
    this.#reset();
  }

  #reset(): void {
    this.stack = 0;
    this.link = 0;
    this.timestampCount = 0;
    this.#valuesSeen = 0;
    this.#sum = 0;
    this.#wideSum = undefined;
  }

  build(): OtlpSamples {
    return {
      count: this.#stack.count,
      stack: this.#stack.build(),
      link: this.#link.build(),
      firstAttribute: this.#firstAttribute.build(),
      attribute: this.#attribute.build(),
      valueCount: this.#valueCount.build(),
      value: this.#value.subarray(0, this.#stack.count),
      wideValue: this.#wideValue,
      timestampCount: this.#timestampCount.build(),
    };
  }
}
