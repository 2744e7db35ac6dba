import type { WorkingProfile } from "@hearth/formats/normalize";
import type { PprofProfile } from "@hearth/formats/pprof";

import type { StoredType } from "./sample-types.ts";

/** The samples of a profile that were selected for storage. */
export interface SelectedSamples {
  /** The indexes of the selected samples, in ascending order. */
  readonly samples: Uint32Array;
  readonly zeroSamples: number;
}

/**
 * Selects the samples that have a nonzero value for at least one of the sample types that we store.
 * This includes samples with negative values, because they reduce the sum for their stack trace.
 */
export function selectSamples(
  { memory, pprof: { samples, sampleTypes } }: WorkingProfile,
  types: readonly StoredType[],
): SelectedSamples {
  const columns = types.flatMap((type) => type.columns);
  const selected = memory.uint32(samples.count);
  let count = 0;
  for (let sample = 0; sample < samples.count; sample++) {
    if (hasValue(samples, sample * sampleTypes.length, columns)) selected[count++] = sample;
  }
  return { samples: selected.subarray(0, count), zeroSamples: samples.count - count };
}

function hasValue({ value }: PprofProfile["samples"], first: number, columns: readonly number[]): boolean {
  for (const column of columns) {
    const at = first + column;
    if (value.low[at] !== 0 || (value.high !== undefined && value.high[at] !== 0)) return true;
  }
  return false;
}
