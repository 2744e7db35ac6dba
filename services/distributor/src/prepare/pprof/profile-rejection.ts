import { InvalidArgumentError, rejection, type Rejection } from "@hearth/errors";
import { InvalidPprofError } from "@hearth/formats/normalize";

import { ProfileRejectedError } from "./rejection.ts";

/**
 * Says why a profile is rejected, given the error that ended its preparation.
 *
 * @throws `error` itself, if the profile is not at fault.
 */
export function profileRejection(error: unknown): Rejection & { readonly isUnreadable: boolean } {
  if (!(error instanceof InvalidArgumentError)) throw error;
  // The general protobuf decoders throw errors without a rejection reason, so we supply one.
  const stated = error.rejection ?? rejection({ reason: "malformed_profile", problem: error.message });
  const isInvalid = error instanceof ProfileRejectedError || error instanceof InvalidPprofError;
  return { ...stated, isUnreadable: !isInvalid };
}
