/** Returns the mean of the values that are not NaN, or NaN if there are none. */
export function mean(values: readonly number[]): number {
  let sum = 0;
  let count = 0;
  for (const value of values) {
    if (Number.isNaN(value)) continue;
    sum += value;
    count++;
  }
  return sum / count;
}

/** Returns the median of the values that are not NaN, or NaN if there are none. */
export function median(values: readonly number[]): number {
  const sorted = new Float64Array(present(values)).sort();
  return sorted.length === 0 ? NaN : (sorted[(sorted.length - 1) >> 1]! + sorted[sorted.length >> 1]!) / 2;
}

export function present(values: readonly number[]): number[] {
  return values.filter((value) => !Number.isNaN(value));
}

/** Estimates the standard deviation from the median absolute deviation, which ignores outliers. */
export function deviation(values: readonly number[]): number {
  const center = median(values);
  return 1.4826 * median(values.map((value) => Math.abs(value - center)));
}

/** Like `slice`, but a negative start means the beginning. */
export function between(values: readonly number[], start: number, end: number): number[] {
  return values.slice(Math.max(0, start), Math.max(0, end));
}
