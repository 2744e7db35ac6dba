import type { Incident } from "./incidents.ts";
import type { Reading } from "./recording.ts";

/** A spike is compared with this much time on each side. */
const AROUND_MS = 90_000;

/** Computes `incident.trueAmount.value` from the readings of the affected instances. */
export function trueAmountOf(
  { labels, startMs, endMs, trueAmount }: Incident,
  readings: readonly Reading[],
): number {
  const affected = readings.filter(({ pod }) => pod === (labels.pod ?? pod));
  const at = (timeMs: number): Reading[] => affected.filter(({ atMs }) => atMs === timeMs);
  const growth = (key: "cpuMs" | "waitedMs" | "heapBytes", marginMs = 0): number => {
    const sumAt = (timeMs: number): number => at(timeMs).reduce((sum, reading) => sum + reading[key], 0);
    return sumAt(endMs + marginMs) - sumAt(startMs - marginMs);
  };
  if (trueAmount.unit === "seconds") return growth("waitedMs") / 1000;
  if (trueAmount.unit === "bytes") return growth("heapBytes") / at(startMs).length;
  const usualCores = (growth("cpuMs", AROUND_MS) - growth("cpuMs")) / (2 * AROUND_MS);
  return growth("cpuMs") / (endMs - startMs) - usualCores;
}
