import type { LabeledUsage } from "../usage/usage.ts";
import { SOURCE_LABELS, VERSION_LABELS } from "@hearth/labels/identity";
import { addLineSums, type LineSums } from "./line-sums.ts";

/** The JSON form of `hearth.v1.GetLineCostsResponse`, which documents the fields. */
export interface LineCosts {
  readonly versionLabel: string;
  readonly versions: readonly VersionLines[];
  readonly versionCount: number;
}

export interface VersionLines extends Build, Omit<LineSums, "labels"> {}

interface Build {
  readonly version: string;
  readonly repository: string;
  readonly gitRef: string;
  readonly rootPath: string;
}

/** When the profiles with some version labels were recorded. */
export type VersionTimes = Pick<LabeledUsage, "labels" | "firstMs" | "intervalMs">;

const MAX_VERSIONS = 50;
const byNumbers = new Intl.Collator("en", { numeric: true });

/**
 * Reports the lines of a function for each version, the newest first.
 *
 * @param parts - sums that are grouped by `VERSION_LABELS` and `SOURCE_LABELS`.
 */
export function reportLineCosts(parts: readonly LineSums[], times: readonly VersionTimes[]): LineCosts {
  const versionLabel = versionLabelOf(parts);
  const arrivalMs = arrivals(times, versionLabel);
  const builds = [...Map.groupBy(parts, (part) => JSON.stringify(buildOf(part, versionLabel))).values()]
    .map(addLineSums)
    .filter(({ functionTotal }) => functionTotal > 0)
    .map(({ labels, ...sums }) => ({ ...buildOf({ labels }, versionLabel), ...sums }))
    .sort((a, b) => arrivalMs(b.version) - arrivalMs(a.version) || byNumbers.compare(b.version, a.version));
  return { versionLabel, versions: builds.slice(0, MAX_VERSIONS), versionCount: builds.length };
}

/** Prefers a label whose value changes, because some services never update their `version`. */
function versionLabelOf(parts: readonly LineSums[]): string {
  const counts = VERSION_LABELS.map(
    (name) => new Set(parts.flatMap(({ labels }) => labels[name] ?? [])).size,
  );
  return (
    VERSION_LABELS.find((_, i) => counts[i]! > 1) ?? VERSION_LABELS.find((_, i) => counts[i] === 1) ?? ""
  );
}

function buildOf({ labels }: Pick<LineSums, "labels">, versionLabel: string): Build {
  return {
    version: labels[versionLabel] ?? "",
    repository: labels[SOURCE_LABELS.repository] ?? "",
    gitRef: labels[SOURCE_LABELS.gitRef] ?? "",
    rootPath: labels[SOURCE_LABELS.rootPath] ?? "",
  };
}

/**
 * Returns when each version appeared. Versions that were running from the start get the same time,
 * since it is chance which of them sent its profile first.
 */
function arrivals(times: readonly VersionTimes[], versionLabel: string): (version: string) => number {
  const startMs = times.reduce(
    (min, { firstMs, intervalMs }) => Math.min(min, firstMs + intervalMs),
    Infinity,
  );
  const firstMs = new Map<string, number>();
  for (const part of times) {
    const version = part.labels[versionLabel] ?? "";
    firstMs.set(version, Math.min(firstMs.get(version) ?? Infinity, part.firstMs));
  }
  return (version) => Math.max(0, (firstMs.get(version) ?? 0) - startMs);
}
