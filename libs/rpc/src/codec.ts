import {
  type BinaryReadOptions,
  type BinaryWriteOptions,
  create,
  type DescMessage,
  fromBinary,
  isMessage,
  type JsonReadOptions,
  type JsonWriteOptions,
  mergeFromBinary,
  type MessageInitShape,
  type MessageShape,
  toBinary,
} from "@bufbuild/protobuf";
import {
  BinaryReader,
  BinaryWriter,
  configureTextEncoding,
  getTextEncoding,
  WireType,
} from "@bufbuild/protobuf/wire";
import { ConnectError } from "@connectrpc/connect";
import { codeFromHttpStatus, errorFromJsonBytes } from "@connectrpc/connect/protocol-connect";
import { type DomainError, InternalError, InvalidArgumentError } from "@hearth/errors";
import {
  ProfileBatchSchema,
  type PushRequest,
  PushRequestSchema,
} from "@hearth/proto/hearth/segmentwriter/v1";
import { scaledLimit, type Stepwise } from "@hearth/runtime";

import { fromConnectError } from "./error-mapping.ts";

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

/**
 * Encodes a request that will be sent to another process. Nearly all internal traffic consists of
 * pushes to segment writers, so we have a fast path for them. It copies the profile columns only
 * once, whereas `toBinary` would copy them three times.
 */
export function encodeRequest<Desc extends DescMessage>(
  schema: Desc,
  init: MessageInitShape<Desc>,
): Uint8Array {
  const request = create(schema, init);
  return isMessage(request, PushRequestSchema) ? encodePush(request) : toBinary(schema, request);
}

const NO_COLUMNS = new Uint8Array(0);

const MAX_BYTES = 16 * 2 ** 20;
/**
 * `MAX_BYTES` shrinks with the memory limit, but not below this, which fits all of a tenant's
 * findings (analysis results).
 */
const MIN_LIMIT_BYTES = 4 * 2 ** 20;
const PART_BYTES = 32 * 2 ** 10;
/** The limit for a single field or element of a list, which is decoded without a pause. */
const MAX_FIELD_BYTES = 2 ** 20;

/**
 * Decodes a binary response, and yields after every few fields so that other work can run. Protobuf
 * defines a message as the merge of its parts, so the result is the same as in one piece.
 *
 * @throws {InvalidArgumentError} at once if the response is too large, and from a step if one of
 *   its fields is.
 */
export function decodeInParts<O extends DescMessage>(
  schema: O,
  bytes: Uint8Array,
): Stepwise<MessageShape<O>> {
  const limitBytes = Math.max(MIN_LIMIT_BYTES, scaledLimit(MAX_BYTES));
  if (bytes.length > limitBytes)
    throw tooLarge(schema, `size_bytes=${bytes.length} limit_bytes=${limitBytes} (follows -memory-limit)`);
  return mergeParts(schema, bytes);
}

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

function encodePush(request: PushRequest): Uint8Array {
  const parts: Uint8Array[] = [toBinary(PushRequestSchema, { ...request, batches: [] })];
  for (const batch of request.batches) {
    const otherFields = toBinary(ProfileBatchSchema, { ...batch, columns: NO_COLUMNS });
    const columnsHead = fieldHead(ProfileBatchSchema.field.columns.number, batch.columns.length);
    const sizeBytes = otherFields.length + columnsHead.length + batch.columns.length;
    parts.push(
      fieldHead(PushRequestSchema.field.batches.number, sizeBytes),
      otherFields,
      columnsHead,
      batch.columns,
    );
  }
  return Buffer.concat(parts);
}

function fieldHead(number: number, sizeBytes: number): Uint8Array {
  return new BinaryWriter().tag(number, WireType.LengthDelimited).uint32(sizeBytes).finish();
}

function* mergeParts<O extends DescMessage>(schema: O, bytes: Uint8Array): Stepwise<MessageShape<O>> {
  const message = create(schema);
  const reader = new BinaryReader(bytes);
  try {
    for (let start = 0; start < bytes.length; start = reader.pos) {
      while (reader.pos < Math.min(bytes.length, start + PART_BYTES)) {
        const [number, type] = reader.tag();
        const { length } = reader.skip(type, number);
        if (length > MAX_FIELD_BYTES)
          throw tooLarge(schema, `field_bytes=${length} limit_bytes=${MAX_FIELD_BYTES} (not configurable)`);
      }
      mergeFromBinary(schema, message, bytes.subarray(start, reader.pos), binaryOptions);
      yield;
    }
  } catch (cause) {
    if (cause instanceof InvalidArgumentError) throw cause;
    throw new InternalError(`cannot decode the response: expected=${schema.typeName}`, { cause });
  }
  return message;
}

function tooLarge({ name }: DescMessage, facts: string): InvalidArgumentError {
  return new InvalidArgumentError(
    `the response is too large to be processed inside of the server: message=${name} ${facts}; ` +
      "match fewer series or shorten the time range",
  );
}
