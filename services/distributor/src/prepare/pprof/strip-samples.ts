import { ExactSums } from "@hearth/columns";
import { countsSamples, type WorkingProfile } from "@hearth/formats/normalize";

import { sampleTypeNames } from "./sample-types.ts";

/**
 * Replaces a profile's samples with a single sample that holds their totals. The new sample has no
 * stack trace or labels.
 *
 * The totals exclude negative values, as well as samples that have the wrong number of values. If
 * {@link countsSamples} is true for the profile, a sample with any negative value is excluded
 * entirely.
 */
export function stripSamples(profile: WorkingProfile): void {
  const { samples, sampleTypes } = profile.pprof;
  const { value, valueEnd } = samples;
  const isAllOrNothing = countsSamples(sampleTypeNames(profile));
  const sums = new ExactSums(sampleTypes.length);
  for (let sample = 0; sample < samples.count; sample++) {
    const end = valueEnd[sample]!;
    const first = sample === 0 ? 0 : valueEnd[sample - 1]!;
    if (end - first !== sampleTypes.length) continue;
    if (isAllOrNothing && hasNegative(value.low, first, end)) continue;
    for (let at = first; at < end; at++) {
      if (value.low[at]! >= 0) sums.add(at - first, value.low[at]!, value.high?.[at] ?? 0);
    }
  }
  profile.replaceSamples({
    count: 1,
    location: new Uint32Array(0),
    locationEnd: new Uint32Array(1),
    value: { low: sums.low, high: sums.high },
    valueEnd: Uint32Array.of(sampleTypes.length),
    labelEnd: new Uint32Array(1),
  });
}

function hasNegative(low: Float64Array, first: number, end: number): boolean {
  for (let at = first; at < end; at++) if (low[at]! < 0) return true;
  return false;
}
