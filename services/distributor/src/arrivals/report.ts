import type { Label } from "@hearth/labels";
import type { Explanation } from "./explanations.ts";

export const STRIPPED_WARNING = "sampling kept only the totals, without stacks (distributor_sampling)";

/** The part of a profile that belongs to one service. */
export interface ReportedBatch {
  readonly serviceName: string;
  readonly profileTypes: readonly string[];
  /** The remaining fields tell whether a deletion covers the batch. */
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
}
