import type { DescField, DescMessage } from "@bufbuild/protobuf";
import { BinaryReader, WireType } from "@bufbuild/protobuf/wire";
import { InvalidArgumentError } from "@hearth/errors";

/**
 * Default limit of fields in a message. Messages are decoded on the main thread, which must not be
 * busy for long. The time depends on the number of fields, not on the size: embedded profiles are
 * just bytes, while one megabyte can hold half a million empty messages, each of which becomes an
 * object.
 */
export const DEFAULT_MAX_FIELDS = 50_000;

/** Decoding JSON takes 40 ms per megabyte if it contains base64. */
const MAX_JSON_BYTES = 2 ** 20;

/** Parsing a million digits as an integer takes 250 ms. No number or label is nearly this long. */
const MAX_DIGITS = 10_000;

/** Messages up to this size cannot contain enough fields to matter. */
export const SMALL_BYTES = 32 * 1024;

/** @throws {InvalidArgumentError} if the message has more than `maxFields` fields. */
export function requireQuickBinary(schema: DescMessage, bytes: Uint8Array, maxFields: number): void {
  if (bytes.length <= SMALL_BYTES) return;
  if (countFields(schema, bytes, maxFields) > maxFields) throw tooManyFields(maxFields);
}

/**
 * @throws {InvalidArgumentError} if the JSON text is too large, or has more than about `maxFields`
 * values.
 */
export function requireQuickJson(bytes: Uint8Array, maxFields: number): void {
  if (bytes.length > MAX_JSON_BYTES) {
    throw new InvalidArgumentError(
      `JSON message is too large: size_bytes=${bytes.length} limit_bytes=${MAX_JSON_BYTES}; ` +
        "send it as protobuf (application/proto), or split it into several requests",
    );
  }
  if (bytes.length > SMALL_BYTES && countJsonValues(bytes) > maxFields) throw tooManyFields(maxFields);
  requireShortNumbers(bytes);
}

function requireShortNumbers(bytes: Uint8Array): void {
  for (let i = 0, digits = 0; i < bytes.length; i++) {
    digits = bytes[i]! >= ZERO && bytes[i]! <= NINE ? digits + 1 : 0;
    if (digits > MAX_DIGITS) {
      throw new InvalidArgumentError(
        `JSON message has a number of more than ${MAX_DIGITS} digits; integers must fit in 64 bits`,
      );
    }
  }
}

function tooManyFields(limit: number): InvalidArgumentError {
  return new InvalidArgumentError(
    `message has too many fields: limit=${limit} (-server.max-message-fields); split it into several requests, or raise the limit`,
  );
}

/**
 * Counts the fields of a message and its nested messages, up to the limit. Invalid bytes are left
 * for the decoder to report.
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

/**
 * Fields of a message type that can contain many values: nested messages and packed lists of
 * numbers.
 */
type Nested = ReadonlyMap<number, DescMessage | "numbers">;

const nestedOf = new WeakMap<DescMessage, Nested>();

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

const ZERO = 0x30;
const NINE = 0x39;
const COMMA = 0x2c;
const BRACKET = 0x5b;
const BRACE = 0x7b;

/**
 * Estimates the number of JSON values by counting `,`, `[` and `{`. Those inside strings are
 * counted too, which rarely matters.
 */
function countJsonValues(bytes: Uint8Array): number {
  let count = 0;
  for (let i = 0; i < bytes.length; i++) {
    const byte = bytes[i]!;
    if (byte === COMMA || byte === BRACKET || byte === BRACE) count++;
  }
  return count;
}
