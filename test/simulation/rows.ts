import type { DataDeletion } from "@hearth/block/deletions";
import type { Labels } from "@hearth/labels";

/**
 * A row is encoded as a single number, with a counter in the low 17 bits and a timestamp in the
 * remaining bits.
 */
const COUNTER = 2 ** 17;
/** The lowest counter value used for summed rows. Pushed rows use the values below it. */
const FIRST_SUMMED = 2 ** 16;
/**
 * The base time from which row timestamps are measured. It is ten days before the start of the
 * simulation, because clients also push profiles with timestamps in the past.
 */
const BASE_MS = 1_767_225_600_000 - 10 * 24 * 3_600_000;
const PODS = 3;

export const SERVICE = "shop";
export const POD_LABEL = "pod";

export function rowAt(timeMs: number, counter: number): number {
  return Math.floor(timeMs - BASE_MS) * COUNTER + counter;
}

/**
 * Returns a unique row number for a new summed row with the given time and series.
 *
 * @param count - how many summed rows have been created so far.
 */
export function summedRowAt(timeMs: number, series: number, count: number): number {
  const first = rowAt(timeMs, FIRST_SUMMED + count * PODS);
  return first + ((series - (first % PODS) + PODS) % PODS);
}

/** Returns the index of the series that a row belongs to. There is one series per pod. */
export function seriesOf(row: number): number {
  return row % PODS;
}

export function timeOfRow(row: number): number {
  return BASE_MS + Math.floor(row / COUNTER);
}

export function podName(pod: number): string {
  return `pod-${pod % PODS}`;
}

export function labelsOfRow(row: number): Labels {
  return [
    { name: POD_LABEL, value: podName(row) },
    { name: "service_name", value: SERVICE },
  ];
}

/**
 * Returns whether a deletion covers a row. This deliberately naive implementation serves as the
 * reference for the invariant checks.
 */
export function isCovered(row: number, { matchers, startMs, endMs }: DataDeletion): boolean {
  const timeMs = timeOfRow(row);
  if (timeMs < startMs || timeMs >= endMs) return false;
  const labels = new Map(labelsOfRow(row).map(({ name, value }) => [name, value]));
  return matchers.every(({ name, operator, value }) => {
    const have = labels.get(name) ?? "";
    const isMatch = operator.endsWith("~") ? new RegExp(`^(?:${value})$`, "u").test(have) : have === value;
    return operator.startsWith("!") ? !isMatch : isMatch;
  });
}
