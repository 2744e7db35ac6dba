import { RejectedError } from "@hearth/errors";
import { scaledLimit } from "@hearth/runtime/scaled-limit";
import { countJsonValues, jsonMemoryProblem } from "../../reading/json.ts";
import { OUT_OF_RANGE } from "../export/otlp-export.ts";

/** Matches a JSON number with 16 or more digits, which a double may not represent exactly. */
const LONG_NUMBER = /[:,[]\s*-?\d{16}/;

/**
 * Parses JSON without losing digits. An integer that a double cannot represent is returned as a
 * string, which matches how protobuf's JSON format writes 64-bit integers.
 *
 * @throws {InvalidArgumentError} if the input is not JSON.
 */
export function parseJson(input: string | Uint8Array): unknown {
  if (typeof input !== "string") checkMemory(input);
  const text = typeof input === "string" ? input : new TextDecoder().decode(input);
  try {
    return LONG_NUMBER.test(text) ? JSON.parse(text, keepDigits) : JSON.parse(text);
  } catch (error) {
    throw malformedJson("it is not valid JSON", { cause: error });
  }
}

/**
 * The maximum number of values in a JSON document. Limiting the body size is not enough, because a
 * parsed value can take far more memory than its few bytes of JSON text.
 */
const MAX_VALUES = scaledLimit(4_000_000);

function checkMemory(bytes: Uint8Array): void {
  if (countJsonValues(bytes) > MAX_VALUES)
    throw malformedJson(`it has too many values: limit=${MAX_VALUES} (follows -memory-limit)`);
  const problem = jsonMemoryProblem(bytes);
  if (problem) throw malformedJson(problem);
}

function keepDigits(_key: string, value: unknown, context?: { readonly source?: string }): unknown {
  const source = context?.source;
  if (typeof value !== "number" || Number.isSafeInteger(value) || source === undefined) return value;
  return /^-?\d+$/.test(source) ? source : value;
}

/*
 * Lenient access to values in protobuf's JSON format: names may be in camelCase or as in the .proto
 * file, 64-bit integers may be strings or numbers, `null` means absent, and unknown names are
 * ignored.
 */

export type JsonObject = Readonly<Record<string, unknown>>;

/**
 * Looks up a field that may appear under any of several names, and returns the first value found.
 * Returns `undefined` if the field is absent or `null`.
 */
export function fieldOf(object: JsonObject, ...names: readonly string[]): unknown {
  for (const name of names) {
    const value = Object.hasOwn(object, name) ? object[name] : undefined;
    if (value !== undefined && value !== null) return value;
  }
  return undefined;
}

/**
 * Returns a field's value as an object, or an empty object if the field is absent.
 *
 * @throws {RejectedError} if the value is not an object. The message includes `name`.
 */
export function objectOf(value: unknown, name: string): JsonObject {
  if (value === undefined) return {};
  if (typeof value !== "object" || value === null || Array.isArray(value)) {
    throw malformedJson(`expected an object: field=${name}`);
  }
  return value as JsonObject;
}

/**
 * Returns a field's value as an array, or an empty array if the field is absent.
 *
 * @throws {RejectedError} if the value is not an array. The message includes `name`.
 */
export function listOf(value: unknown, name: string): readonly unknown[] {
  if (value === undefined) return [];
  if (!Array.isArray(value)) throw malformedJson(`expected an array: field=${name}`);
  return value;
}

/**
 * Returns a field's value as a string, or an empty string if the field is absent.
 *
 * @throws {RejectedError} if the value is not a string. The message includes `name`.
 */
export function textOf(value: unknown, name: string): string {
  if (value === undefined) return "";
  if (typeof value !== "string") throw malformedJson(`expected a string: field=${name}`);
  return value;
}

/** Parses a 64-bit integer from a JSON number or a string. An absent field counts as 0. */
export function integerOf(value: unknown, name: string): bigint {
  if (value === undefined) return 0n;
  if (typeof value === "number" && Number.isInteger(value)) return BigInt(value);
  if (typeof value === "string" && /^-?\d{1,20}$/.test(value)) return BigInt(value);
  throw malformedJson(`expected an integer: field=${name}`);
}

/**
 * Parses a field that holds a table index. Returns 0 if the field is absent, and `OUT_OF_RANGE` if
 * the index is negative or does not fit in 32 bits.
 */
export function indexOf(value: unknown, name: string): number {
  if (value === undefined) return 0;
  const index = typeof value === "number" ? value : Number(integerOf(value, name));
  if (!Number.isInteger(index)) throw malformedJson(`expected an index: field=${name}`);
  return index < 0 || index > OUT_OF_RANGE ? OUT_OF_RANGE : index;
}

/** Parses an integer field and clamps it to the signed 32-bit range. */
export function int32Of(value: unknown, name: string): number {
  const number = Number(integerOf(value, name));
  return Math.max(-0x80_00_00_00, Math.min(number, 0x7f_ff_ff_ff));
}

/**
 * Parses a trace, span or profile ID. OTLP writes IDs in hex, while plain protobuf JSON uses
 * base64. We accept both encodings and tell them apart by their length.
 *
 * @param sizeBytes - 16 for a trace or profile ID, or 8 for a span ID.
 */
export function idOf(value: unknown, name: string, sizeBytes: number): Uint8Array {
  const text = textOf(value, name);
  if (text.length === sizeBytes * 2 && /^[0-9a-fA-F]*$/.test(text)) return Buffer.from(text, "hex");
  if (!/^[\w+/-]*={0,2}$/.test(text)) throw malformedJson(`expected an id in hex or base64: field=${name}`);
  return Buffer.from(text, "base64");
}

/**
 * Creates the error for an invalid JSON export.
 *
 * @param reason - what is wrong, including the name of the affected field.
 */
export function malformedJson(reason: string, options?: ErrorOptions): RejectedError {
  return new RejectedError(
    { reason: "invalid_request", problem: `otlp export in JSON is invalid: ${reason}` },
    options,
  );
}
