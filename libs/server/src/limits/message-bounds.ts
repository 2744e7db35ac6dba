import { type DescField, type DescMessage, fromBinary, type Message } from "@bufbuild/protobuf";
import { BinaryReader, WireType } from "@bufbuild/protobuf/wire";
import { InvalidArgumentError } from "@hearth/errors";
import { binaryOptions } from "@hearth/rpc";

/**
 * The default maximum number of fields in a message. Messages are decoded on the main thread, so
 * decoding has to be quick. The decoding time depends more on the number of fields than on the
 * message size. For example, a large embedded profile is just one `bytes` field and is cheap to
 * decode. In contrast, one megabyte can hold half a million empty messages, each of which becomes
 * an object.
 */
export const DEFAULT_MAX_FIELDS = 50_000;

/**
 * The maximum size of a JSON message that is decoded on the main thread. We keep the limit low
 * because decoding JSON with base64 data takes 40 ms per megabyte.
 */
const MAX_JSON_BYTES = 2 ** 20;

/**
 * The maximum number of consecutive digits in a JSON message. The limit is needed because parsing a
 * million-digit integer takes 250 ms. No legitimate number or label comes close to it.
 */
const MAX_DIGITS = 10_000;

/**
 * If a message is no larger than this, we skip counting its fields. Such a small message cannot
 * hold enough fields to make decoding slow.
 */
export const SMALL_BYTES = 32 * 1024;

/**
 * Checks that a binary protobuf message has few enough fields to be decoded quickly.
 *
 * @throws {InvalidArgumentError} if the message has more than `maxFields` fields.
 */
export function checkBinaryDecodeCost(schema: DescMessage, bytes: Uint8Array, maxFields: number): void {
  if (bytes.length <= SMALL_BYTES) return;
  if (countFields(schema, bytes, maxFields) > maxFields) throw tooManyFields(maxFields);
}

/**
 * Checks that a JSON message can be decoded quickly.
 *
 * @throws {InvalidArgumentError} if the message is too large, has more than roughly `maxFields`
 *   values, or contains an extremely long number.
 */
export function checkJsonDecodeCost(bytes: Uint8Array, maxFields: number): void {
  if (bytes.length > MAX_JSON_BYTES) {
    throw new InvalidArgumentError({
      reason: "invalid_request",
      problem: `JSON message is too large: size_bytes=${bytes.length} limit_bytes=${MAX_JSON_BYTES}`,
      remedy: "send it as protobuf (application/proto), or split it into several requests",
    });
  }
  if (bytes.length > SMALL_BYTES && countJsonValues(bytes) > maxFields) throw tooManyFields(maxFields);
  requireShortNumbers(bytes);
}

/**
 * Describes which fields of a message type contain further values to count. The key is the field
 * number. The value is the descriptor of the nested message, or `"numbers"` for a packed list of
 * numbers.
 */
type Nested = ReadonlyMap<number, DescMessage | "numbers">;

const nestedOf = new WeakMap<DescMessage, Nested>();

const ZERO = 0x30;
const NINE = 0x39;
const COMMA = 0x2c;
const BRACKET = 0x5b;
const BRACE = 0x7b;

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

function requireShortNumbers(bytes: Uint8Array): void {
  for (let i = 0, digits = 0; i < bytes.length; i++) {
    digits = bytes[i]! >= ZERO && bytes[i]! <= NINE ? digits + 1 : 0;
    if (digits > MAX_DIGITS) {
      throw new InvalidArgumentError({
        reason: "invalid_request",
        problem: `JSON message has a number of more than ${MAX_DIGITS} digits; integers must fit in 64 bits`,
      });
    }
  }
}

function tooManyFields(limit: number): InvalidArgumentError {
  return new InvalidArgumentError({
    reason: "invalid_request",
    problem: `message has too many fields: limit=${limit} (-server.max-message-fields)`,
    setting: "-server.max-message-fields",
    remedy: "split it into several requests, or raise the limit",
  });
}

/**
 * Counts the fields in a message and its nested messages, stopping once the count exceeds
 * `maxFields`. If the message is malformed, we return the count so far and leave it to the decoder
 * to report the error.
 */
function countFields(schema: DescMessage, bytes: Uint8Array, maxFields: number): number {
  const reader = new BinaryReader(bytes);
  let count = 0;
  const countWithin = (message: DescMessage, end: number): void => {
    const nested = nestedMessages(message);
    while (reader.pos < end && count <= maxFields) {
      const [number, type] = reader.tag();
      count++;
      const field = type === WireType.LengthDelimited ? nested.get(number) : undefined;
      if (field === undefined) {
        reader.skip(type, number);
      } else {
        const length = reader.uint32();
        if (field === "numbers") {
          // Each number takes at least one byte, so the length is an upper bound on their count.
          count += length;
          reader.pos += length;
        } else countWithin(field, reader.pos + length);
      }
    }
  };
  try {
    countWithin(schema, bytes.length);
  } catch {
    return count;
  }
  return count;
}

function nestedMessages(message: DescMessage): Nested {
  let nested = nestedOf.get(message);
  if (nested === undefined) {
    nested = new Map(
      message.fields.flatMap((field) => {
        const content = contentOf(field);
        return content === undefined ? [] : [[field.number, content] as const];
      }),
    );
    nestedOf.set(message, nested);
  }
  return nested;
}

function contentOf(field: DescField): DescMessage | "numbers" | undefined {
  if (field.message !== undefined) return field.message;
  return field.fieldKind === "list" && field.packed ? "numbers" : undefined;
}

/**
 * Estimates the number of JSON values by counting the characters `,`, `[` and `{`. This overcounts
 * if they occur inside strings, but rarely by enough to matter.
 */
function countJsonValues(bytes: Uint8Array): number {
  let count = 0;
  for (let i = 0; i < bytes.length; i++) {
    const byte = bytes[i]!;
    if (byte === COMMA || byte === BRACKET || byte === BRACE) count++;
  }
  return count;
}
