import type { ParsedProfile } from "@hearth/formats";
import type { UploadDescription } from "./pushed-recording.ts";

const NANOS_PER_MS = 1_000_000n;

/**
 * Returns a function that sets the time of each profile in a recording, in order.
 *
 * Without `from` and `until`, profiles keep their recorded times. Otherwise, the first profile moves
 * to `from`, and the others keep their distance from it but stay before `until`.
 */
export function timelineOf(
  { fromNanos, untilNanos }: Pick<UploadDescription, "fromNanos" | "untilNanos">,
  nowNanos: bigint,
): (profile: ParsedProfile) => ParsedProfile {
  const startNanos = fromNanos ?? untilNanos;
  if (startNanos === undefined) return (profile) => profile;
  const windowNanos = (untilNanos ?? nowNanos) - startNanos;
  const statedNanos = untilNanos === undefined ? 0 : Math.max(0, Number(windowNanos));
  let originNanos: bigint | undefined;

  return (profile) => {
    const { startUnixNanos: recordedNanos, durationNanos } = profile;
    if (recordedNanos === undefined)
      return { ...profile, startUnixNanos: startNanos, durationNanos: durationNanos || statedNanos };
    const distanceNanos = recordedNanos - (originNanos ??= recordedNanos);
    const offsetNanos = distanceNanos < windowNanos ? distanceNanos : windowNanos - NANOS_PER_MS;
    return { ...profile, startUnixNanos: offsetNanos > 0n ? startNanos + offsetNanos : startNanos };
  };
}
