import type { WorkingProfile } from "./working-profile.ts";

const SHAPE = "[go.shape.";

/**
 * Removes the type arguments that the Go compiler adds to the names of generic functions, as in
 * `Map[go.shape.int]`. These arguments are meaningless to users, and make one function appear as
 * many different functions.
 */
export function removeGoShapes(profile: WorkingProfile): void {
  const all = asBuffer(profile.bytes);
  if (!hasShapes(profile, all)) return;
  for (let index = 0; index < profile.stringCount; index++) {
    // Latin-1 has one character per byte, so positions in the text are byte offsets.
    const text = all.toString("latin1", profile.stringStart[index], profile.stringEnd[index]);
    const shorter = withoutGoShapes(text);
    if (shorter === text) continue;
    profile.replaceString(index, Buffer.from(shorter, "latin1"));
    profile.mayHaveEqualFunctions = true;
  }
}

/**
 * Returns whether any string contains a `go.shape` type argument. Such arguments appear in few
 * profiles, so a single search over the whole string table usually saves us from examining each
 * string.
 */
function hasShapes(profile: WorkingProfile, all: Buffer): boolean {
  const { first, end } = profile.stringBounds();
  return all.subarray(first, end).includes(SHAPE);
}

/**
 * Returns the text with every `[go.shape.…]` argument list removed. A list with no closing bracket
 * is left unchanged.
 */
export function withoutGoShapes(text: string): string {
  let result = "";
  let position = 0;
  for (;;) {
    const start = text.indexOf(SHAPE, position);
    const end = start < 0 ? -1 : closingBracket(text, start);
    if (end < 0) return result + text.slice(position);
    result += text.slice(position, start);
    position = end + 1;
  }
}

/** Returns the position of the `]` that matches the `[` at `start`, or -1 if there is none. */
function closingBracket(text: string, start: number): number {
  let depth = 0;
  for (let position = start; position < text.length; position++) {
    const character = text[position];
    if (character === "[") depth++;
    else if (character === "]" && --depth === 0) return position;
  }
  return -1;
}

function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}
