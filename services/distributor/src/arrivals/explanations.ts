/**
 * Says why a profile was not stored. A rejected profile is explained by the fields of its error, so
 * an arrival (our record of the push) never contradicts the response that the sender received. A
 * dropped profile causes no error, and is explained here.
 */
import type { Rejection, RejectionReason } from "@hearth/errors";
import { ArrivalOutcome } from "@hearth/proto/hearth/v1";

export type DropReason =
  | "empty"
  | "dropped_by_relabel_rules"
  | "dropped_by_sample_type_rules"
  | "dropped_by_sampling_rules";

/** The reason of an arrival that has no problem. */
export const ACCEPTED = "";

export interface Explanation extends Pick<Rejection, "message" | "setting" | "remedy"> {
  readonly reason: RejectionReason | DropReason | typeof ACCEPTED;
}

export const NO_PROBLEM: Explanation = { reason: ACCEPTED, message: "", setting: "", remedy: "" };

const DROPPED: Readonly<Record<DropReason, Omit<Explanation, "reason">>> = {
  empty: {
    message: "the profile has no samples with a positive value",
    setting: "",
    remedy: "this is normal for an idle process; otherwise check that the profiler is enabled",
  },
  dropped_by_relabel_rules: {
    message: "relabeling rules dropped all samples",
    setting: "-distributor.ingestion-relabeling-rules",
    remedy: "to keep such profiles, change the rules or the labels",
  },
  dropped_by_sample_type_rules: {
    message: "no samples remain after relabeling rules dropped sample types",
    setting: "-distributor.sample-type-relabeling-rules",
    remedy: "to keep such profiles, change the rules",
  },
  dropped_by_sampling_rules: {
    message: "sampling dropped the profile",
    setting: "distributor_sampling",
    remedy: "to keep more profiles, raise the probability of their usage group",
  },
};

export function explainDrop(reason: DropReason): Explanation {
  return { reason, ...DROPPED[reason] };
}

export function outcomeOf(reason: string): ArrivalOutcome {
  if (reason === ACCEPTED) return ArrivalOutcome.ACCEPTED;
  return reason in DROPPED ? ArrivalOutcome.DROPPED : ArrivalOutcome.REJECTED;
}
