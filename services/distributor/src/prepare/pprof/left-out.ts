import { labelValue, type Labels } from "@hearth/labels";
import type { PprofProfile } from "@hearth/formats/pprof";
import type { MeteringDecision } from "../metering/evaluate-series.ts";
import type { PreparedProfile } from "./prepared-profile.ts";

/** Creates an empty result for a profile that sampling has dropped, or a quota has rejected. */
export function emptyResult(
  metering: MeteringDecision | undefined,
  profile: { readonly labels: Labels; readonly pprof: PprofProfile; readonly payload: Uint8Array },
): PreparedProfile {
  const counts = {
    decompressedSizeBytes: profile.payload.length,
    profileName: labelValue(profile.labels, "__name__"),
    language: "",
    receivedSamples: profile.pprof.samples.count,
    negativeValues: 0,
    zeroSamples: 0,
    danglingReferences: 0,
    relabelDroppedSamples: 0,
    droppedSampleTypes: 0,
    numericLabels: 0,
    truncatedLabels: 0,
    droppedLabels: 0,
    badSpanIds: 0,
    truncatedStacks: 0,
    truncatedStrings: 0,
    repairedStrings: 0,
    repairedStacks: 0,
  };
  return { type: "prepared", services: [], counts, metering };
}
