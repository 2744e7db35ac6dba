import type { ParsedProfile } from "./parsed-profile.ts";
import { SamplesBuilder } from "./samples-builder.ts";

/**
 * Splits a profile into consecutive periods of at most `maxSamples` samples each. Within a period,
 * samples that differ only in their time are summed. If the samples have no times, all parts start
 * at the same time. The parts always add up to the original.
 */
export function* splitByTime(profile: ParsedProfile, maxSamples: number): Generator<ParsedProfile> {
  const { count, stack, labelSet, offsetMs, values } = profile.samples;
  let part = new SamplesBuilder(values.length, Math.min(count, maxSamples));
  let startMs = 0;
  // Parsers round times to a few distinct values, so one pass per value is cheaper than sorting.
  for (const timeMs of Uint32Array.from(new Set(offsetMs)).sort()) {
    for (let index = 0; index < count; index++) {
      if (offsetMs[index] !== timeMs) continue;
      if (part.count === maxSamples) {
        yield periodOf(profile, part, { startNanos: startMs * 1e6, endNanos: timeMs * 1e6 });
        part = new SamplesBuilder(values.length, maxSamples);
        startMs = timeMs;
      }
      const sample = part.sample(stack[index]!, labelSet[index]);
      for (let type = 0; type < values.length; type++) part.add(sample, values[type]![index]!, type);
    }
  }
  if (part.count > 0)
    yield periodOf(profile, part, { startNanos: startMs * 1e6, endNanos: profile.durationNanos ?? 0 });
}

function periodOf(
  profile: ParsedProfile,
  samples: SamplesBuilder,
  { startNanos, endNanos }: { readonly startNanos: number; readonly endNanos: number },
): ParsedProfile {
  const { startUnixNanos } = profile;
  return {
    ...profile,
    ...(startUnixNanos === undefined ? {} : { startUnixNanos: startUnixNanos + BigInt(startNanos) }),
    durationNanos: Math.max(0, endNanos - startNanos),
    samples: samples.build(),
  };
}
