import { type DescMessage, type MessageShape, toBinary, toJsonString } from "@bufbuild/protobuf";

/** How a protobuf message is encoded: in the binary wire format or as UTF-8 JSON. */
export type MessageFormat = "binary" | "json";

export function encodeMessage<Desc extends DescMessage>(
  schema: Desc,
  message: MessageShape<Desc>,
  format: MessageFormat,
): Uint8Array<ArrayBuffer> {
  return format === "binary"
    ? toBinary(schema, message)
    : new TextEncoder().encode(toJsonString(schema, message));
}
