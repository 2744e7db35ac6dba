import type {
  BinaryReadOptions,
  BinaryWriteOptions,
  JsonReadOptions,
  JsonWriteOptions,
} from "@bufbuild/protobuf";
import { configureTextEncoding, getTextEncoding } from "@bufbuild/protobuf/wire";

/**
 * The options that produce the JSON format that clients expect. Responses use each field's
 * `json_name`, write 64-bit integers as strings and omit zero values. Requests may use either a
 * field's JSON name or its protobuf name. Unknown fields are ignored, because newer clients send
 * fields that we do not recognize.
 */
export const jsonOptions: Partial<JsonReadOptions & JsonWriteOptions> = {
  ignoreUnknownFields: true,
  alwaysEmitImplicit: false,
  useProtoFieldName: false,
};

/**
 * Options for the binary format. Unknown fields are dropped during decoding, because keeping them
 * would only waste memory.
 */
export const binaryOptions: Partial<BinaryReadOptions & BinaryWriteOptions> = {
  readUnknownFields: false,
};

/**
 * Makes protobuf decoding accept strings that are not valid UTF-8. Clients may send such labels and
 * symbols, and Pyroscope accepts them too. Each invalid sequence is decoded as U+FFFD. The change
 * applies to the whole process, so calling this function again has no effect.
 */
export function acceptAnyUtf8(): void {
  const encoding = getTextEncoding();
  const { decodeUtf8 } = encoding;
  configureTextEncoding({ ...encoding, decodeUtf8: (bytes) => decodeUtf8(bytes, false) });
}
