import { explainDrop, type DropReason } from "../arrivals/explanations.ts";
import { STRIPPED_WARNING, type ArrivalReport, type ReportedProfile } from "../arrivals/report.ts";
import type { Batch, StoreOutcome } from "../prepare/batch.ts";
import type { PrepareCounts } from "../prepare/pprof/prepared-profile.ts";
import type { EncodedProfile } from "../prepare/prepare-profiles.ts";
import type { Prepared, PreparedRecording } from "./prepared.ts";

const DEFECT_WARNINGS = [
  ["truncatedStacks", "deep stacks were truncated (-validation.max-profile-stacktrace-depth)"],
  ["truncatedStrings", "long symbols were truncated (-validation.max-profile-symbol-value-length)"],
  ["truncatedLabels", "long label values were truncated (-validation.max-length-label-value)"],
  ["droppedLabels", "invalid or excess labels were removed (-validation.max-label-names-per-series)"],
  ["negativeValues", "negative values were removed"],
] as const satisfies readonly (readonly [keyof PrepareCounts, string])[];

/** Describes the result of preparing a profile for the tenant's list of its latest pushes. */
export function reportedProfile({ profile: { labels }, outcome }: Prepared): ReportedProfile {
  if (outcome.type === "rejected") return { labels, explanation: outcome };
  const warnings = [...(outcome.warnings ?? []), ...defectWarnings(outcome.counts)];
  if (outcome.metering?.action === "strip") warnings.push(STRIPPED_WARNING);
  const dropped = dropReason(outcome);
  return { labels, batches: outcome.batches, explanation: dropped && explainDrop(dropped), warnings };
}

export function reportRecording(
  report: ArrivalReport,
  { prepared, format, warnings }: Omit<PreparedRecording, "sizeBytes">,
): void {
  if (format !== undefined) report.format = format;
  report.warnings = [...(report.warnings ?? []), ...warnings];
  // If the recording has no profiles, keep the existing entry, which has the labels from the URL.
  if (prepared.length > 0) report.profiles = prepared.map(reportedProfile);
}

/**
 * Sets the outcome of each reported profile. A profile has failed if a batch of any of its services
 * has failed, and then gets the first such error.
 */
export function reportBatches(
  report: ArrivalReport,
  batches: readonly Batch[],
  outcomes: readonly StoreOutcome[],
): void {
  const errors = new Map<string, StoreOutcome>();
  for (const [index, { serviceName }] of batches.entries())
    errors.set(serviceName, errors.get(serviceName) ?? outcomes[index]);
  report.outcomes = (report.profiles ?? []).map((profile) =>
    profile.batches?.map(({ serviceName }) => errors.get(serviceName)).find(Boolean),
  );
}

/** Returns a warning for each kind of data that had to be discarded before storing a profile. */
export function defectWarnings(counts: Partial<PrepareCounts>): string[] {
  return DEFECT_WARNINGS.filter(([defect]) => (counts[defect] ?? 0) > 0).map(([, warning]) => warning);
}

function dropReason({ batches, counts, metering }: EncodedProfile): DropReason | undefined {
  if (batches.length > 0) return undefined;
  if (metering?.action === "drop") return "dropped_by_sampling_rules";
  if (counts.relabelDroppedSamples > 0) return "dropped_by_relabel_rules";
  return counts.droppedSampleTypes > 0 ? "dropped_by_sample_type_rules" : undefined;
}
