import { UnavailableError } from "@hearth/errors";

import type { OperationFacts, RequestError } from "./bucket-client.ts";

const MAX_EXPLANATION_CHARACTERS = 600;

/**
 * The storage service failed or refused a request. Even a missing permission counts as
 * `unavailable`, so that agents keep their profiles and retry. The message names neither the bucket
 * nor the identity, because clients see it.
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
