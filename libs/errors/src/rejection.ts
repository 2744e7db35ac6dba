/**
 * An error message is for people. A rejection adds what programs need: a reason from a fixed set,
 * the setting that applies, and the remedy. The code that raises an error states these facts and
 * the message is built from them, so that nobody has to take a message apart to learn them.
 */
import { Code } from "./code.ts";

const CORRECT_REQUEST = "correct the request, since sending it again unchanged will not help";

/** All reasons, each with the remedy for errors that have no better one of their own. */
const GENERAL_REMEDIES = {
  invalid_request: CORRECT_REQUEST,
  unsupported_media_type: CORRECT_REQUEST,
  no_tenant: "send a valid tenant ID",
  malformed_profile: "check that the profile is complete and in the stated format",
  // An OTLP profile is well-formed, but its values would be misread if we stored them. For example,
  // the OpenTelemetry Collector's pprof receiver can send Go's allocations as totals since the
  // program started. Adding up such profiles would count the same allocations many times.
  ambiguous_values: CORRECT_REQUEST,
  invalid_labels: "correct the application name or the labels in the sender's configuration",
  missing_labels: CORRECT_REQUEST,
  duplicate_label_names: CORRECT_REQUEST,
  label_name_too_long: CORRECT_REQUEST,
  label_value_too_long: CORRECT_REQUEST,
  max_label_names_per_series: CORRECT_REQUEST,
  body_size_limit_exceeded: "send smaller requests or raise the limit",
  profile_size_limit: CORRECT_REQUEST,
  samples_limit: CORRECT_REQUEST,
  sample_labels_limit: CORRECT_REQUEST,
  not_in_ingestion_window: CORRECT_REQUEST,
  rate_limited: "send less or raise the limit",
  ingest_limit_reached: "wait for the next period or raise the quota",
  series_limit: "send labels with fewer distinct values or raise the limit",
  overloaded: "retry; if this continues, add distributors or segment writers",
  unavailable: "retry; if this continues, check /ready and the object storage",
  internal_error: "look for the cause in the server's log",
  canceled: "check the timeouts of the sender and of any proxy; the profile may have been stored",
  query_too_slow: "query a shorter range or fewer series, or raise the limit",
} as const;

/** Reasons are also metric labels and part of the API, so they must not be renamed. */
export type RejectionReason = keyof typeof GENERAL_REMEDIES;

export const REJECTION_REASONS = Object.keys(GENERAL_REMEDIES) as readonly RejectionReason[];

/** Says why a request or a profile was rejected. It is plain data, so threads can exchange it. */
export interface Rejection {
  readonly reason: RejectionReason;
  /** The complete message for the client. */
  readonly message: string;
  /** The flag of the setting that applies, its YAML key if it has no flag, or an empty string. */
  readonly setting: string;
  readonly remedy: string;
  /** The system outside of Hearth that caused the failure, if any. */
  readonly dependency?: "object_storage";
}

/** The facts that code provides when it raises an error. */
export interface RejectionFacts extends Pick<Rejection, "reason" | "dependency"> {
  readonly problem: string;
  readonly setting?: string;
  /** The end of the message. Without it, the reason's general remedy applies. */
  readonly remedy?: string | undefined;
  /** The punctuation between the problem and the remedy, by default a semicolon. */
  readonly separator?: ": " | ". ";
}

/** This remedy appears only in the message. `Rejection.remedy` gets the reason's general remedy. */
export const RETRY = "retry";

const SEPARATOR_LENGTH = 2;

const REASON_OF_CODE: ReadonlyMap<number, RejectionReason> = new Map([
  [Code.Canceled, "canceled"],
  [Code.DeadlineExceeded, "canceled"],
  [Code.ResourceExhausted, "overloaded"],
  [Code.Unavailable, "unavailable"],
  [Code.Internal, "internal_error"],
  [Code.DataLoss, "internal_error"],
]);

/** Builds the message from the problem and the remedy, and fills in the reason's general remedy. */
export function rejection(facts: RejectionFacts): Rejection {
  const { reason, problem, setting = "", remedy, separator = "; ", dependency } = facts;
  return {
    reason,
    message: remedy === undefined ? problem : problem + separator + remedy,
    setting,
    remedy: remedy === undefined || remedy === RETRY ? GENERAL_REMEDIES[reason] : remedy,
    ...(dependency && { dependency }),
  };
}

/**
 * Returns an error's own rejection. Errors from code that knows nothing of profiles, such as a
 * timeout or a closed connection, have none, and get the general reason for their code.
 */
export function rejectionOf(error: {
  readonly code: number;
  readonly message: string;
  readonly rejection?: Rejection | undefined;
}): Rejection {
  const reason = REASON_OF_CODE.get(error.code) ?? "invalid_request";
  return error.rejection ?? rejection({ reason, problem: error.message });
}

/** Returns the message without the remedy that {@link rejection} has appended to it. */
export function problemOf({ message, remedy }: Pick<Rejection, "message" | "remedy">): string {
  const ending = [remedy, `; ${RETRY}`].find((text) => text !== "" && message.endsWith(text));
  if (ending === undefined) return message;
  return message.slice(0, -ending.length - (ending === remedy ? SEPARATOR_LENGTH : 0));
}

/** Returns a copy of a rejection whose message starts with `context`. */
export function inContext(context: string, { message, ...fields }: Rejection): Rejection {
  return { ...fields, message: context + message };
}
