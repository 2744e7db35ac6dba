import { scaledLimit } from "@hearth/runtime/scaled-limit";
import { countJsonValues, jsonMemoryProblem } from "../../reading/json.ts";
import { malformedJson } from "./json-values.ts";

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
