import { create, type DescMessage, mergeFromBinary, type MessageShape } from "@bufbuild/protobuf";
import { BinaryReader } from "@bufbuild/protobuf/wire";
import { InternalError, InvalidArgumentError } from "@hearth/errors";
import { scaledLimit, type Stepwise } from "@hearth/runtime";

import { binaryOptions } from "./codec-options.ts";

const MAX_BYTES = 16 * 2 ** 20;
/** However little memory there is, all of a tenant's findings (analysis results) fit in this. */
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
