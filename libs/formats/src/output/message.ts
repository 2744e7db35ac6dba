import {
  type DescMessage,
  fromJson,
  type JsonValue,
  type MessageShape,
  toBinary,
  toJsonString,
} from "@bufbuild/protobuf";
import type { Encoding, ResponseLimit } from "@hearth/runtime";

export interface EncodedResponse {
  readonly bytes: Uint8Array<ArrayBuffer>;
  /** Whether values were clamped because their sum does not fit in a signed 64-bit integer. */
  readonly isClamped: boolean;
  /** A message for the caller if the result is incomplete for another reason. */
  readonly warning?: string;
}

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

/** Encodes a result that already follows protobuf's JSON mapping of `schema`. */
export function encodeResult(
  schema: DescMessage,
  result: unknown,
  format: Encoding,
  limit: ResponseLimit,
): Uint8Array<ArrayBuffer> {
  if (format === "json") return encodeJson(result, limit);
  limit.checkValue(result, format);
  return toBinary(schema, fromJson(schema, result as JsonValue));
}

/** Encodes plain data as JSON. Throws `InvalidArgumentError` if it exceeds `limit`. */
export function encodeJson(value: unknown, limit: ResponseLimit): Uint8Array<ArrayBuffer> {
  limit.checkValue(value, "json");
  return encoder.encode(JSON.stringify(value));
}

/** Elements are converted to bytes in batches of about this many characters. */
const BATCH_LENGTH = 2 ** 16;

/**
 * Encodes a protobuf message with one repeated field as JSON. The elements are taken one at a time,
 * because the objects of a long list take many times as much memory as its bytes.
 *
 * @param elements - the JSON text of each element.
 * @throws {InvalidArgumentError} if the result exceeds `limit`.
 */
export function encodeJsonList(
  field: string,
  elements: Iterable<string>,
  limit: ResponseLimit,
): Uint8Array<ArrayBuffer> {
  const batches: Buffer[] = [];
  let sizeBytes = 0;
  let text = "";
  const flush = (): void => {
    batches.push(Buffer.from(text));
    limit.check((sizeBytes += batches.at(-1)!.length));
    text = "";
  };
  let isEmpty = true;
  for (const element of elements) {
    text += (isEmpty ? `{"${field}":[` : ",") + element;
    isEmpty = false;
    if (text.length >= BATCH_LENGTH) flush();
  }
  text += isEmpty ? "{}" : "]}";
  flush();
  // The result needs a buffer of its own, because it may be transferred to another thread.
  const bytes = new Uint8Array(sizeBytes);
  let at = 0;
  for (const batch of batches) {
    bytes.set(batch, at);
    at += batch.length;
  }
  return bytes;
}
