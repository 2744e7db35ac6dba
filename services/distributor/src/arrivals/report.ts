import type { Label } from "@hearth/labels";
import type { StoreOutcome } from "../batch.ts";

export const STRIPPED_WARNING = "sampling kept only the totals, without stacks (distributor_sampling)";

/** A request handler's findings about one profile, or about several similar ones. */
export interface ReportedProfile {
  readonly labels: readonly Label[];
  /** The number of profiles that this entry stands for. Defaults to 1. */
  readonly profileCount?: number;
  /** The data to store. If the request succeeds without any, the profile is listed as empty. */
  readonly batches?: readonly { readonly serviceName: string; readonly profileTypes: readonly string[] }[];
  /** Why the profile was rejected or dropped during preparation. It becomes a metric label. */
  readonly reason?: string | undefined;
  readonly message?: string | undefined;
  readonly warnings?: readonly string[];
}

/**
 * The facts about a request, filled in as they become known. When the request is over, they are
 * combined with its response and recorded as arrivals. Errors that fail the whole request therefore
 * need not be reported.
 */
export interface ArrivalReport {
  format?: string;
  profiles?: readonly ReportedProfile[];
  /** The outcome of each entry in `profiles`. Without it, all share the outcome of the request. */
  outcomes?: readonly StoreOutcome[];
  /** Warnings that apply to all profiles. */
  warnings?: readonly string[];
}
