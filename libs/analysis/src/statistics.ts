/** Longer lists are sorted instead, because a crafted order makes quickselect quadratic. */
const MAX_QUICKSELECT_LENGTH = 1000;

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
  const copy = values.some(Number.isNaN) ? present(values) : values.slice();
  if (copy.length === 0) return NaN;
  const middle = copy.length >> 1;
  partitionAt(copy, middle);
  if (copy.length % 2 === 1) return copy[middle]!;
  let lower = -Infinity;
  for (let i = 0; i < middle; i++) lower = Math.max(lower, copy[i]!);
  return (lower + copy[middle]!) / 2;
}

/**
 * Moves the value that belongs at index `rank` in sorted order to that index, with no larger value
 * before it and no smaller value after it (Hoare's quickselect). We avoid a full sort because it
 * would dominate the cost of change detection.
 */
function partitionAt(values: number[], rank: number): void {
  if (values.length > MAX_QUICKSELECT_LENGTH) {
    values.sort((a, b) => a - b);
    return;
  }
  for (let low = 0, high = values.length - 1; low < high;) {
    const pivot = values[rank]!;
    let left = low;
    let right = high;
    while (left <= right) {
      while (values[left]! < pivot) left++;
      while (values[right]! > pivot) right--;
      if (left > right) break;
      const moved = values[left]!;
      values[left++] = values[right]!;
      values[right--] = moved;
    }
    if (right < rank) low = left;
    if (rank < left) high = right;
  }
}

/** Leaves out NaN, which stands for a missing value. */
export function present(values: readonly number[]): number[] {
  return values.filter((value) => !Number.isNaN(value));
}

/**
 * Estimates the standard deviation from the median absolute deviation, which ignores outliers. The
 * factor makes the two equal for normally distributed values.
 */
export function deviation(values: readonly number[]): number {
  const center = median(values);
  return 1.4826 * median(values.map((value) => Math.abs(value - center)));
}

/** Like `slice`, but a negative start means the beginning. */
export function between(values: readonly number[], start: number, end: number): number[] {
  return values.slice(Math.max(0, start), Math.max(0, end));
}

export function sum(values: ArrayLike<number>): number {
  let total = 0;
  for (let i = 0; i < values.length; i++) total += values[i]!;
  return total;
}

/** Returns the first item with the largest score, or undefined if there are no items. */
export function largest<Item>(items: Iterable<Item>, scoreOf: (item: Item) => number): Item | undefined {
  let best: { item: Item; score: number } | undefined;
  for (const item of items) {
    const score = scoreOf(item);
    if (!best || score > best.score) best = { item, score };
  }
  return best?.item;
}
