/** How a protobuf message is encoded: in the binary wire format or as UTF-8 JSON. */
export type MessageFormat = "binary" | "json";
