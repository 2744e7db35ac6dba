import { LARGEST, WORD, type ExactColumn } from "@hearth/columns";

import { canonicalLocations } from "../normalize/canonical-locations.ts";
import { BASE_LABEL, countsSamples } from "../normalize/negative-values.ts";
import type { WorkingProfile } from "../normalize/working-profile.ts";

/** A profile's values, in the layout of `PprofSamples.value`. None of them is negative. */
export interface NetValues extends ExactColumn {
  /** Holds 1 for each value that was dropped or merged into another. Absent if none was. */
  readonly isLeftOut?: Uint8Array;
  /** The sample types for which some stack has a negative sum. */
  readonly negativeColumns: ReadonlySet<number>;
}

const BIG_WORD = BigInt(WORD);

/**
 * Removes negative values, which the difference of two profiles has and a flame graph cannot show.
 * As in stored profiles, the samples with the same stack and labels are summed first, and only
 * negative sums are dropped. The first of those samples gets the sum.
 */
export function netValues(profile: WorkingProfile): NetValues {
  const { samples, sampleTypes } = profile.pprof;
  const { value } = samples;
  const negativeColumns = new Set<number>();
  if (!value.low.some((low) => low < 0)) return { ...value, negativeColumns };

  const [low, high] = [new Float64Array(value.low.length), new Float64Array(value.low.length)];
  const isLeftOut = new Uint8Array(low.length).fill(1);
  const isAllOrNothing = countsSamples(sampleTypes.map(({ type }) => profile.text(type)));
  for (const group of equalSamples(profile)) {
    const sums = sampleTypes.map((_, column) =>
      group.reduce((sum, sample) => sum + signedAt(value, sample * sampleTypes.length + column), 0n),
    );
    const dropsAllTypes = isAllOrNothing && sums.some((sum) => sum < 0n);
    for (const [column, sum] of sums.entries()) {
      if (sum < 0n) negativeColumns.add(column);
      if (sum < 0n || dropsAllTypes) continue;
      const at = group[0]! * sampleTypes.length + column;
      const capped = sum < LARGEST ? sum : LARGEST;
      low[at] = Number(capped % BIG_WORD);
      high[at] = Number(capped / BIG_WORD);
      isLeftOut[at] = 0;
    }
  }
  return { low, high, isLeftOut, negativeColumns };
}

function signedAt({ low, high }: ExactColumn, at: number): bigint {
  return BigInt(high?.[at] ?? 0) * BIG_WORD + BigInt(low[at]!);
}

/** Groups the samples by their stack and string labels. Numeric labels are not stored. */
function equalSamples(profile: WorkingProfile): Iterable<number[]> {
  const { pprof, stackLocations, stackStart, stackEnd } = profile;
  const { samples, labels } = pprof;
  const { first } = canonicalLocations(pprof, profile.memory);
  const baseKeys: boolean[] = [];
  const isBase = (key: number): boolean => (baseKeys[key] ??= profile.text(key) === BASE_LABEL);
  const groups = new Map<string, number[]>();
  for (let sample = 0; sample < samples.count; sample++) {
    const pairs: string[] = [];
    for (let label = samples.labelEnd[sample - 1] ?? 0; label < samples.labelEnd[sample]!; label++)
      if (labels.text[label] !== 0 && !isBase(labels.key[label]!))
        pairs.push(`${labels.key[label]}=${labels.text[label]}`);
    const stack = stackLocations
      .subarray(stackStart[sample], stackEnd[sample])
      .map((location) => first[location]!);
    const key = `${stack.join()} ${pairs.sort().join()}`;
    const group = groups.get(key);
    if (group === undefined) groups.set(key, [sample]);
    else group.push(sample);
  }
  return groups.values();
}
