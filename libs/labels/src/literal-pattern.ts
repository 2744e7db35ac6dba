/** Returns the pattern of a `=~` matcher that matches exactly these values. */
export function literalPattern(values: readonly string[]): string {
  return values.map((value) => value.replaceAll(/[$()*+.?[\\\]^{|}]/gu, "\\$&")).join("|");
}
