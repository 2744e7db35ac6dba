import {
  Code,
  DomainError,
  InternalError,
  InvalidArgumentError,
  ResourceExhaustedError,
  UnavailableError,
} from "@hearth/errors";
import type { StoreOutcome } from "../batch.ts";

/** Result of an export of OpenTelemetry profiles. */
export interface ExportOutcome {
  readonly receivedProfiles: number;
  /** Refused profiles, in the order of the export. All others are stored. */
  readonly rejections: readonly { readonly index: number; readonly message: string }[];
}

/**
 * Outcome of each profile of a push, in order. A profile without anything to store counts as
 * stored.
 */
export type PushOutcomes = readonly StoreOutcome[];

/**
 * Combines the errors of a push into one. Its other profiles remain stored, so the message says how
 * many failed.
 *
 * @param describe - names a profile in the message.
 * @returns undefined if no profile failed.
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
  const message = `${failed.length} of ${outcomes.length} profiles failed${others}; ${describe(worst)}: ${error.message}`;
  return withMessage(error, message);
}

/**
 * Prefers errors for which a retry makes sense, so that the client retries. Pushing the stored
 * profiles again does no harm.
 */
function moreImportant(outcomes: PushOutcomes, chosen: number | undefined, index: number): number {
  if (chosen === undefined) return index;
  return isClientError(outcomes[chosen]!) && !isClientError(outcomes[index]!) ? index : chosen;
}

function isClientError(error: Error): boolean {
  return error instanceof DomainError && error.code === Code.InvalidArgument;
}

function withMessage(error: Error, message: string): Error {
  if (!(error instanceof DomainError)) return new InternalError("internal error", { cause: error });
  const options = {
    cause: error,
    ...(error.retryAfterMs === undefined ? {} : { retryAfterMs: error.retryAfterMs }),
  };
  switch (error.code) {
    case Code.InvalidArgument:
      return new InvalidArgumentError(message, options);
    case Code.ResourceExhausted:
      return new ResourceExhaustedError(message, options);
    case Code.Unavailable:
      return new UnavailableError(message, options);
    default:
      return error;
  }
}
