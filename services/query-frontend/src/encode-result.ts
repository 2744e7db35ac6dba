import { type DescMessage, fromJson, type JsonValue, toBinary } from "@bufbuild/protobuf";
import { encodeJson } from "@hearth/formats/output/message";
import type { Encoding, ResponseLimit } from "@hearth/runtime";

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
