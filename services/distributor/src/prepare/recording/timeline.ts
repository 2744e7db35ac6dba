import type { ParsedProfile } from "@hearth/formats";
import type { UploadDescription } from "./pushed-recording.ts";

const NANOS_PER_MS = 1_000_000n;

/**
 * Returns a function that sets the time of the profiles in an uploaded file. Call the function for
 * each profile, in order.
 *
 * If the request has neither `from` nor `until`, the profiles keep their recorded times. Otherwise,
 * the first profile moves to `from`. Later profiles keep their distance from the first profile, but
 * stay before `until`. If only `until` is given, all profiles get that time.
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
