const UNITS: readonly (readonly [unit: string, sizeMs: number])[] = [
  ["d", 86_400_000],
  ["h", 3_600_000],
  ["m", 60_000],
  ["s", 1000],
  ["ms", 1],
];

/** Formats a duration as in settings, such as `7d`, `1d12h` or `1m30s`. */
export function durationText(durationMs: number): string {
  let rest = durationMs;
  let text = "";
  for (const [unit, sizeMs] of UNITS) {
    const count = Math.floor(rest / sizeMs);
    if (count > 0) text += `${count}${unit}`;
    rest %= sizeMs;
  }
  return text === "" ? "0s" : text;
}
