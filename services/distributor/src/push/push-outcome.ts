import { Code, DomainError, inContext, InternalError, rejectionOf, RestatedError } from "@hearth/errors";
import type { StoreOutcome } from "../prepare/batch.ts";
import type { EncodedExport } from "../prepare/otlp/prepare-export.ts";

/** Errors with these codes may affect only some profiles, so their message gets a count. */
const COUNTED_CODES: ReadonlySet<Code> = new Set([
  Code.InvalidArgument,
  Code.ResourceExhausted,
  Code.Unavailable,
]);

/** The result of an OpenTelemetry export request. Rejections are in the order of the export. */
export type ExportOutcome = Pick<
  EncodedExport,
  "receivedProfiles" | "rejections" | "unlistedRejections" | "warnings"
>;

/** The outcome of each profile in a push, in order. A profile without data is a success. */
export type PushOutcomes = readonly StoreOutcome[];

export interface RecordingOutcome {
  readonly outcomes: PushOutcomes;
  /** Describes the parts of the recording (an uploaded file such as JFR) that were skipped. */
  readonly warnings: readonly string[];
  /** Says which units were assumed, and how the sender can state them. */
  readonly assumptions: readonly string[];
}

/**
 * Combines the per-profile errors of a push into a single error for the client. A push can succeed
 * partially, so the message says how many profiles failed.
 *
 * @param describe - returns the text that identifies a profile in the message.
 * @returns the combined error, or undefined if no profile failed.
 */
export function requestError(outcomes: PushOutcomes, describe: (index: number) => string): StoreOutcome {
  const failed = [...outcomes.keys()].filter((index) => outcomes[index] !== undefined);
  const worst = failed.reduce<number | undefined>(
    (chosen, index) => moreImportant(outcomes, chosen, index),
    undefined,
  );
  if (worst === undefined) return undefined;
  const error = outcomes[worst]!;
  if (outcomes.length === 1) return error;
  const others = failed.length < outcomes.length ? ", the others are stored" : "";
  if (!(error instanceof DomainError)) return new InternalError("internal error", { cause: error });
  if (!COUNTED_CODES.has(error.code)) return error;
  const context = `${failed.length} of ${outcomes.length} profiles failed${others}; ${describe(worst)}: `;
  return new RestatedError(error, inContext(context, rejectionOf(error)));
}

/**
 * Chooses which of two failed profiles to report. A retryable error wins over a client error, so
 * that the client retries the push. The retry also resends the profiles that were already stored,
 * but that does no harm.
 */
function moreImportant(outcomes: PushOutcomes, chosen: number | undefined, index: number): number {
  if (chosen === undefined) return index;
  return isClientError(outcomes[chosen]!) && !isClientError(outcomes[index]!) ? index : chosen;
}

/** Tells whether an error is the fault of the request, so that a retry would not help. */
export function isClientError(error: Error): boolean {
  return error instanceof DomainError && error.code === Code.InvalidArgument;
}
