import type { ExportOutcome } from "../../push/push-outcome.ts";
import { inContext, RejectedError } from "@hearth/errors";

/** Content of `partial_success` in an export response. */
export interface PartialSuccess {
  readonly rejectedProfiles: number;
  readonly errorMessage: string;
}

/**
 * Builds the `partial_success` field of an export response, or returns undefined if all profiles
 * were accepted without warnings. OTLP sends warnings as a message with no rejected profiles.
 *
 * @throws {RejectedError} if all profiles were rejected, unless the export itself is valid.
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
  const isAll = rejected === receivedProfiles;
  // Profiles with ambiguous values are still valid OTLP. They never fail a request by themselves,
  // so that the status does not depend on which other profiles they are batched with.
  const isInvalid = isAll && rejections.some(({ reason }) => reason !== "ambiguous_values");
  if (isInvalid && receivedProfiles === 1) throw new RejectedError(first);
  const counted = inContext(
    `${rejected} of ${receivedProfiles} profiles were rejected; profile ${first.index}: `,
    first,
  );
  if (isInvalid) throw new RejectedError(counted);
  return {
    rejectedProfiles: rejected,
    errorMessage: [counted.message, ...(isAll ? [] : ["the others are stored"]), ...warnings].join("; "),
  };
}
