import { storageFailure, UnavailableError } from "@hearth/errors";

import type { OperationFacts, RequestError } from "./bucket-client.ts";

const MAX_EXPLANATION_CHARACTERS = 600;

/**
 * Thrown when the storage service fails or rejects a request. The code is always `unavailable`,
 * even for a missing permission, so that agents keep their profiles and retry. Because the message
 * is sent to clients, it omits the bucket name and the identity that made the request.
 */
export class StorageError extends UnavailableError {
  readonly failure: RequestError;
  /** A detailed description of the failure, intended for operators rather than clients. */
  readonly report: string;

  constructor(failure: RequestError, { name, permission, identity, bucket, endpoint }: OperationFacts) {
    super(storageFailure({ problem: `object storage failed with ${failure.code} on ${name}` }));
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
