import { WORD, type ExactColumn } from "@hearth/columns";
import type { WorkingProfile } from "@hearth/formats/normalize";
import { validateProfileTotal } from "@hearth/profile";

import { ProfileRejectedError } from "./rejection.ts";
import type { StoredType } from "./sample-types.ts";

/**
 * Checks that the profile's total for each sample type leaves enough headroom to sum many profiles
 * without overflow.
 *
 * @throws {ProfileRejectedError} if a total is too large.
 */
export function checkTotals({ pprof }: WorkingProfile, types: readonly StoredType[]): void {
  const { samples, sampleTypes } = pprof;
  for (const type of types) {
    let total = 0;
    for (const column of type.columns) total += sumOfPositive(samples.value, column, sampleTypes.length);
    const violation = validateProfileTotal(type, total);
    if (violation !== undefined) throw new ProfileRejectedError(violation);
  }
}

/**
 * Sums the values at indexes `first`, `first + step` and so on, skipping negative values. The
 * result is rounded to double precision.
 */
function sumOfPositive({ low, high }: ExactColumn, first: number, step: number): number {
  let sum = 0;
  for (let at = first; at < low.length; at += step) {
    if (low[at]! > 0) sum += low[at]!;
    if (high !== undefined && high[at]! > 0) sum += high[at]! * WORD;
  }
  return sum;
}
