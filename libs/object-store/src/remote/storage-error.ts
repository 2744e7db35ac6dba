import { storageFailure, UnavailableError } from "@hearth/errors";

import type { OperationInfo, RequestError } from "./bucket-client.ts";

const MAX_EXPLANATION_CHARACTERS = 600;
/** A server or proxy may send any text as its error code. Clients see only codes of this form. */
const PLAIN_CODE = /^(?:[A-Z]\w{0,59}|[a-zA-Z]{1,60}|HTTP \d{3})$/u;
/** An error may repeat the request's URL, whose query can hold a signature. */
const QUERY_VALUE = /([?&][\w-]{1,60}=)[^\s&"']+/gu;

/**
 * Thrown when the storage service fails or rejects a request. The code is always `unavailable`,
 * even for a missing permission, so that agents keep their profiles and retry. Because the message
 * is sent to clients, it omits the bucket name and the identity that made the request.
 */
export class StorageError extends UnavailableError {
  readonly failure: RequestError;
  /** A detailed description of the failure, intended for operators rather than clients. */
  readonly report: string;

  constructor(failure: RequestError, { name, permission, identity, bucket, endpoint }: OperationInfo) {
    const code = PLAIN_CODE.test(failure.code) ? failure.code : "an unknown error";
    super(storageFailure({ problem: `object storage failed with ${code} on ${name}` }));
    this.failure = failure;
    const explanation = failure.message
      .replaceAll(/\s+/gu, " ")
      .trim()
      .replaceAll(QUERY_VALUE, "$1***")
      .slice(0, MAX_EXPLANATION_CHARACTERS);
    this.report = [
      `${code} on ${name} as ${identity}`,
      ...(failure.kind === "denied" ? [`needs ${permission}`] : []),
      ...(explanation === "" ? [] : [explanation.replace(/\.$/u, "")]),
      `bucket=${bucket} endpoint=${endpoint}`,
    ].join(": ");
  }
}
