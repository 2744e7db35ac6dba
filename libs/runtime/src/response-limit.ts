import { InvalidArgumentError } from "@hearth/errors";

/** How a response is encoded: in protobuf's binary format or as JSON. */
export type Encoding = "binary" | "json";

/**
 * The size limit of a response. Stored data holds each string once and is compressed, while a
 * response repeats strings and escapes them, so a few kilobytes of profiles can describe gigabytes.
 * Code that builds a response therefore checks its size before it encodes it, or as it writes it.
 */
export class ResponseLimit {
  static readonly NONE: ResponseLimit = new ResponseLimit(Infinity);

  readonly maxBytes: number;

  constructor(maxBytes: number) {
    this.maxBytes = maxBytes;
  }

  /**
   * Checks the size that a response has reached so far.
   *
   * @throws {InvalidArgumentError} if it exceeds the limit. A retry would fail in the same way.
   */
  readonly check = (sizeBytes: number): void => {
    if (sizeBytes <= this.maxBytes) return;
    throw new InvalidArgumentError(
      `the response is too large: limit_bytes=${this.maxBytes} (-query-frontend.max-response-size); ` +
        "match fewer series, shorten the time range, or ask for fewer labels, nodes, rows or exemplars",
    );
  };

  /**
   * Checks a message or other plain data before it is encoded. The check allocates nothing, and
   * stops as soon as the limit is reached.
   *
   * @returns a lower bound of the encoded size. It is close for strings and bytes, which are the
   *   parts that can take much more space encoded than in memory.
   * @throws {InvalidArgumentError} if that bound exceeds the limit.
   */
  checkValue(value: unknown, encoding: Encoding): number {
    return this.#add(0, value, encoding === "json");
  }

  #add(sizeBefore: number, value: unknown, isJson: boolean): number {
    let sizeBytes = sizeBefore;
    if (typeof value === "string") sizeBytes += value.length + (isJson ? escapeBytes(value) : 0);
    else if (typeof value !== "object" || value === null) return sizeBytes + (value ? 1 : 0);
    else if (ArrayBuffer.isView(value)) sizeBytes += value.byteLength;
    else if (Array.isArray(value))
      for (const item of value) sizeBytes = this.#add(sizeBytes + 1, item, isJson);
    else {
      for (const key in value) {
        if (key !== "$typeName")
          sizeBytes = this.#add(sizeBytes, (value as Record<string, unknown>)[key], isJson);
      }
    }
    this.check(sizeBytes);
    return sizeBytes;
  }
}

/** Returns a lower bound of the size of a message in protobuf's binary format. */
export function sizeOf(message: unknown): number {
  return ResponseLimit.NONE.checkValue(message, "binary");
}

// oxlint-disable-next-line no-control-regex
const NEEDS_ESCAPE = /["\\\u0000-\u001f]/u;
const SHORT_ESCAPES = new Set(Array.from('"\\\b\f\n\r\t', (character) => character.charCodeAt(0)));

/** Returns how many bytes JSON's escape sequences add to `text`. */
function escapeBytes(text: string): number {
  if (!NEEDS_ESCAPE.test(text)) return 0;
  let addedBytes = 0;
  for (let i = 0; i < text.length; i++) {
    const code = text.charCodeAt(i);
    if (SHORT_ESCAPES.has(code)) addedBytes += 1;
    else if (code < 0x20) addedBytes += 5;
  }
  return addedBytes;
}
