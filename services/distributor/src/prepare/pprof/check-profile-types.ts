import { labelValue } from "@hearth/labels";
import { MAX_PROFILE_TYPES_BYTES, type ProfileHeader } from "@hearth/profile";

import type { LabelGroup } from "./split-samples.ts";
import { malformed } from "./validate-profile.ts";

/**
 * Checks that a profile's type IDs take up at most {@link MAX_PROFILE_TYPES_BYTES} in total.
 *
 * @throws {ProfileRejectedError} if the limit is exceeded.
 */
export function checkProfileTypes(
  groups: readonly LabelGroup[],
  { sampleTypes, periodType }: Pick<ProfileHeader, "sampleTypes" | "periodType">,
): void {
  const names = new Set(groups.map(({ labels }) => labelValue(labels, "__name__")));
  const periodBytes = bytesOf(periodType?.type ?? "", periodType?.unit ?? "");
  let sizeBytes = sampleTypes.length * bytesOf(...names);
  for (const { type, unit } of sampleTypes)
    sizeBytes += names.size * (bytesOf(type, unit) + periodBytes + "::::".length);
  if (sizeBytes <= MAX_PROFILE_TYPES_BYTES) return;
  throw malformed(
    `the profile types have ${sizeBytes} bytes in total: names=${names.size} sample_types=${sampleTypes.length}; ` +
      `at most ${MAX_PROFILE_TYPES_BYTES} are accepted`,
    "send fewer sample types or shorter names, and move variable parts into labels",
  );
}

function bytesOf(...texts: readonly string[]): number {
  return texts.reduce((sum, text) => sum + Buffer.byteLength(text), 0);
}
