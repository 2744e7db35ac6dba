import { type DescMessage, fromBinary, type Message } from "@bufbuild/protobuf";
import { InvalidArgumentError } from "@hearth/errors";
import { binaryOptions } from "@hearth/rpc";

/**
 * Decodes a binary protobuf message.
 *
 * @throws {InvalidArgumentError} if the bytes are malformed. The error text matches what Connect
 *   would report.
 */
export function decodeMessage(schema: DescMessage, bytes: Uint8Array): Message {
  try {
    return fromBinary(schema, bytes, binaryOptions);
  } catch (error) {
    throw new InvalidArgumentError(
      {
        reason: "invalid_request",
        problem: `parse binary: ${error instanceof Error ? error.message : String(error)}`,
      },
      { cause: error },
    );
  }
}
