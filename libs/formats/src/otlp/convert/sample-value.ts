import type { OtlpSamples } from "../export/otlp-export.ts";
import { malformed } from "./converted-export.ts";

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
