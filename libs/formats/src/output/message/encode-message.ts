import { type DescMessage, type MessageShape, toBinary, toJsonString } from "@bufbuild/protobuf";
import type { Encoding, ResponseLimit } from "@hearth/runtime";

const encoder = new TextEncoder();

/** @throws {InvalidArgumentError} if the message exceeds `limit`. */
export function encodeMessage<Desc extends DescMessage>(
  schema: Desc,
  message: MessageShape<Desc>,
  format: Encoding,
  limit: ResponseLimit,
): Uint8Array<ArrayBuffer> {
  limit.checkValue(message, format);
  return format === "binary" ? toBinary(schema, message) : encoder.encode(toJsonString(schema, message));
}

/** Encodes plain data as JSON. Throws `InvalidArgumentError` if it exceeds `limit`. */
export function encodeJson(value: unknown, limit: ResponseLimit): Uint8Array<ArrayBuffer> {
  limit.checkValue(value, "json");
  return encoder.encode(JSON.stringify(value));
}
