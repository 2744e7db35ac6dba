import { UnavailableError } from "@hearth/errors";

import type { OperationFacts, RequestError } from "./bucket-client.ts";

const MAX_EXPLANATION_CHARACTERS = 600;

/**
 * Thrown when the storage service fails or rejects a request. The code is always `unavailable`,
 * even for a missing permission, so that agents keep their profiles and retry. Clients can see the
 * message, so it doesn't reveal the bucket name or the identity we use.
 */
export class StorageError extends UnavailableError {
  readonly failure: RequestError;
  /** The full description, for operators. */
  readonly report: string;

  constructor(failure: RequestError, { name, permission, identity, bucket, endpoint }: OperationFacts) {
    super(`object storage failed with ${failure.code} on ${name}`);
    this.failure = failure;
    const explanation = failure.message.replaceAll(/\s+/gu, " ").trim().slice(0, MAX_EXPLANATION_CHARACTERS);
    this.report = [
      `${failure.code} on ${name} as ${identity}`,
      ...(failure.kind === "denied" ? [`needs ${permission}`] : []),
      ...(explanation === "" ? [] : [explanation.replace(/\.$/u, "")]),
      `bucket=${bucket} endpoint=${endpoint}`,
    ].join(": ");
  }
}
