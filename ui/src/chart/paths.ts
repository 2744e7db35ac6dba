export interface IndexRange {
  readonly start: number;
  /** The index after the range's last element. */
  readonly end: number;
}

/** Finds the ranges of consecutive values that pass a test. */
export function indexRangesOf(values: readonly number[], test: (value: number) => boolean): IndexRange[] {
  const ranges: { start: number; end: number }[] = [];
  values.forEach((value, index) => {
    if (!test(value)) return;
    const last = ranges.at(-1);
    if (last?.end === index) last.end++;
    else ranges.push({ start: index, end: index + 1 });
  });
  return ranges;
}

/** Returns the largest value, ignoring NaN. The result is at least 0. */
export function maxOf(values: readonly number[]): number {
  return values.reduce((max, value) => (value > max ? value : max), 0);
}

/**
 * Returns an SVG path through the values, with gaps at NaN. Each value takes one unit on the x
 * axis. The y axis runs from 0 (the value `top`) to 100 (the value 0).
 */
export function linePath(values: readonly number[], top: number): string {
  return indexRangesOf(values, Number.isFinite)
    .map((range) => `M${pointsOf(values, range, top).join(" ")}`)
    .join("");
}

/** Returns an SVG path around the area between `base` and the line of {@link linePath}. */
export function areaPath(values: readonly number[], top: number, base: readonly number[] = []): string {
  return indexRangesOf(values, Number.isFinite)
    .map(
      (range) => `M${[...pointsOf(values, range, top), ...pointsOf(base, range, top).reverse()].join(" ")}Z`,
    )
    .join("");
}

/**
 * Returns a point in the middle of each step of the run, plus a point at each edge of the run. The
 * edge points make even a run of a single value visible.
 */
function pointsOf(values: readonly number[], { start, end }: IndexRange, top: number): string[] {
  const point = (x: number, index: number): string =>
    `${x},${(100 - ((values[index] || 0) / top) * 100).toFixed(1)}`;
  const centers = Array.from({ length: end - start }, (_, offset) =>
    point(start + offset + 0.5, start + offset),
  );
  return [point(start, start), ...centers, point(end, end - 1)];
}
