import type { Rejection, RejectionReason } from "@hearth/errors";
import type { Label } from "@hearth/labels";
import { ArrivalOutcome } from "@hearth/proto/hearth/v1";

/** In this file, sampling means that a tenant keeps only a fraction of its profiles. */
export const STRIPPED_WARNING = "sampling kept only the totals, without stacks (distributor_sampling)";

/** The part of a profile that belongs to one service. */
export interface ReportedBatch {
  readonly serviceName: string;
  readonly profileTypes: readonly string[];
  /**
   * When a user deletes profiles by selector and time range, we also remove our records of their
   * pushes. The label names and times tell whether this batch may be affected.
   */
  readonly labelNames?: readonly string[];
  readonly minTimeMs?: number;
  readonly maxTimeMs?: number;
}

/** Holds what a request handler has learned about one profile, or about several similar ones. */
export interface ReportedProfile {
  readonly labels: readonly Label[];
  /** The number of profiles that this entry stands for. Defaults to 1. */
  readonly profileCount?: number;
  /** The data to store. If there is none and the request succeeds, the profile is "empty". */
  readonly batches?: readonly ReportedBatch[];
  /** Why the profile was rejected or dropped during preparation. */
  readonly explanation?: Explanation | undefined;
  readonly warnings?: readonly string[];
}

/**
 * The facts about a request, which its handler fills in as they become known. When the request is
 * over, the facts are combined with the response and recorded as arrivals, which show users what
 * became of their profiles. A handler therefore need not report an error that fails the whole
 * request.
 */
export interface ArrivalReport {
  format?: string;
  profiles?: readonly ReportedProfile[];
  /** The outcome of each entry in `profiles`. If unset, every profile has the request's outcome. */
  outcomes?: readonly (Error | undefined)[];
  /** Warnings that apply to all profiles. */
  warnings?: readonly string[];
  /** Set while the profiles are being processed, which can go on after their client has left. */
  pending?: Promise<unknown> | undefined;
  /** Shared with the retries of the request. */
  history?: PushHistory;
}

/** A request shares this with its retries, so that it is mirrored only once. */
export interface PushHistory {
  isMirrored: boolean;
}

/*
 * Says why a profile was not stored. A rejected profile is explained by the fields of its error, so
 * an arrival (our record of the push) never contradicts the response that the sender received. A
 * dropped profile causes no error, and is explained here.
 */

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
