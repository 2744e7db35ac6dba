import { isWhitespace } from "../../reading/text.ts";

const OPEN_PARENTHESIS = 0x28;
const CLOSE_PARENTHESIS = 0x29;
const OFFSET_PREFIX = new TextEncoder().encode("+0x");

/** The range `bytes[start, end)`. */
export interface ByteRange {
  readonly bytes: Uint8Array;
  readonly start: number;
  readonly end: number;
}

/**
 * Finds the symbol in a line of the form `address symbol+0x1f (binary)`.
 *
 * @returns the range of the symbol, or the range of the address if no symbol was printed. Returns
 *   undefined if the line is not a frame.
 */
export function findSymbol({ bytes, start, end }: ByteRange): ByteRange | undefined {
  let at = start;
  while (at < end && isWhitespace(bytes[at]!)) at++;
  const addressStart = at;
  while (at < end && isHexDigit(bytes[at]!)) at++;
  if (at === addressStart || (at < end && !isWhitespace(bytes[at]!))) return undefined;
  const symbolEnd = binaryStart(bytes, at, end);
  let symbolStart = at;
  while (symbolStart < symbolEnd && isWhitespace(bytes[symbolStart]!)) symbolStart++;
  return symbolStart < symbolEnd
    ? { bytes, start: symbolStart, end: symbolEnd }
    : { bytes, start: addressStart, end: at };
}

/** Returns where the function's name ends, which is before the offset if there is one. */
export function nameEnd({ bytes, start, end }: ByteRange): number {
  let at = end;
  while (at > start && isHexDigit(bytes[at - 1]!)) at--;
  at -= OFFSET_PREFIX.length;
  for (let i = 0; i < OFFSET_PREFIX.length; i++)
    if (at <= start || bytes[at + i] !== OFFSET_PREFIX[i]) return end;
  return at;
}

/**
 * Returns the position of the space before the trailing `(binary)`, or `end` if there is none. We
 * have to match up the parentheses, because both the symbol and the binary's path may contain some:
 * `f(int) (/tmp/app (deleted))`.
 */
function binaryStart(bytes: Uint8Array, start: number, end: number): number {
  if (bytes[end - 1] !== CLOSE_PARENTHESIS) return end;
  let depth = 0;
  for (let at = end - 1; at > start; at--) {
    if (bytes[at] === CLOSE_PARENTHESIS) depth++;
    else if (bytes[at] === OPEN_PARENTHESIS && --depth === 0)
      return isWhitespace(bytes[at - 1]!) ? at - 1 : end;
  }
  return end;
}

function isHexDigit(byte: number): boolean {
  return (byte >= 0x30 && byte <= 0x39) || (byte >= 0x61 && byte <= 0x66);
}
