/** Reads the response to a unary call in the Connect protocol, with binary messages. */
import { type DescMessage, fromBinary, type MessageShape } from "@bufbuild/protobuf";
import { ConnectError } from "@connectrpc/connect";
import { codeFromHttpStatus, errorFromJsonBytes } from "@connectrpc/connect/protocol-connect";
import { type DomainError, InternalError } from "@hearth/errors";

import { binaryOptions } from "./codec-options.ts";
import { fromConnectError } from "./error-mapping.ts";

export function decodeResponse<O extends DescMessage>(output: O, body: Uint8Array): MessageShape<O> {
  try {
    return fromBinary(output, body, binaryOptions);
  } catch (error) {
    throw new InternalError(`cannot decode the response: expected=${output.typeName}`, { cause: error });
  }
}

/**
 * Returns the error for a failed response. We decode the Connect error in the body if there is one,
 * and otherwise derive an error from the HTTP status.
 */
export function errorOf(status: number, header: Headers, body: Uint8Array): DomainError {
  const fallback = new ConnectError(`HTTP ${status}`, codeFromHttpStatus(status), header);
  try {
    return fromConnectError(errorFromJsonBytes(body, header, fallback));
  } catch {
    return fromConnectError(fallback);
  }
}
