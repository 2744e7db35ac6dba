import type { ExportOutcome } from "../../push/push-outcome.ts";
import { InvalidArgumentError } from "@hearth/errors";

/** Content of `partial_success` in an export response. */
export interface PartialSuccess {
  readonly rejectedProfiles: number;
  readonly errorMessage: string;
}

/**
 * Builds the `partial_success` field of an export response, or returns undefined if all profiles
 * were accepted without warnings. OTLP sends warnings as a message with no rejected profiles.
 *
 * @throws {InvalidArgumentError} if all profiles were rejected.
 */
export function partialSuccessOf({
  receivedProfiles,
  rejections,
  unlistedRejections,
  warnings,
}: ExportOutcome): PartialSuccess | undefined {
  const [first] = rejections;
  if (!first)
    return warnings.length === 0 ? undefined : { rejectedProfiles: 0, errorMessage: warnings.join("; ") };
  const rejected = rejections.length + unlistedRejections;
  if (receivedProfiles === 1) throw new InvalidArgumentError(first.message);
  const counts = `${rejected} of ${receivedProfiles} profiles were refused; profile ${first.index}: ${first.message}`;
  if (rejected === receivedProfiles) throw new InvalidArgumentError(counts);
  return {
    rejectedProfiles: rejected,
    errorMessage: [counts, "the others are stored", ...warnings].join("; "),
  };
}
