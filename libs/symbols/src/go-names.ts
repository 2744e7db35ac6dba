const SHAPE = "[go.shape.";

/**
 * Removes the type arguments that the Go compiler adds to the names of generic functions, as in
 * `Map[go.shape.int]`. A list with no closing bracket is left unchanged.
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
