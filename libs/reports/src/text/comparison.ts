import type { Comparison, Difference, Normalization } from "@hearth/findings";

import { hideIdleRows } from "./idle.ts";
import { formatShare, type Format } from "./numbers.ts";
import type { ProfileType } from "./profile-types.ts";

/** How a comparison is shown once the newer side, B, is scaled to A's work, time or total. */
export interface Scaling {
  /** The factor by which side B's values are multiplied to make them comparable with side A's. */
  readonly scale: number;
  /** See {@link comparedSamplingInterval}. */
  readonly samplingInterval: number;
  readonly isSameWork: boolean;
  /**
   * Formats a value of A, or a scaled value of B, without a unit such as "cores", which `unit`
   * has.
   */
  readonly format: Format;
  /** Empty if the formatted values have their unit, as "2 MB/s" and "25%" do. */
  readonly unit: string;
  /** Explains the formatted values, such as "Per instance." */
  readonly caption: string;
  /** The text of the flame graph's root. */
  readonly rootLabel: string;
}

export interface ChangedCalls {
  /** The largest difference comes first. */
  readonly rows: Difference["calls"];
  /** The usage of all other code. With it, the rows add up to each side of the comparison. */
  readonly rest: Readonly<Record<"a" | "b", number>>;
  /** Says what `rest` stands for. */
  readonly restName: string;
}

/** A row is listed only if it has at least this fraction of the largest difference. */
const MIN_LISTED_SHARE = 0.03;

export function scalingOf(
  comparison: Pick<Comparison, "a" | "b" | "scales" | "estimate" | "levelsAreTotals">,
  { type, normalization }: { readonly type: ProfileType; readonly normalization: Normalization },
): Scaling {
  const { a, b, scales } = comparison;
  const scale = scales[normalization];
  const samplingInterval = comparedSamplingInterval(comparison, scale);
  if (normalization === "share") {
    const format: Format = (value) => formatShare(value / a.total);
    return {
      scale,
      samplingInterval,
      isSameWork: false,
      format,
      unit: "",
      caption: "Shares of each side’s total.",
      rootLabel: "All  100% of each side",
    };
  }
  const levelOf = (value: number): number => (value / a.total) * a.level;
  const scope = type.isGauge ? "Per instance." : comparison.levelsAreTotals ? "In total." : "On average.";
  const levels = `All  A ${type.formatLevel(a.level)}, B ${type.formatLevel(levelOf(b.total * scale))}`;
  const isSameWork = normalization === "work";
  // A heap does not follow the load, so the server never scales a gauge to the same work.
  const isRescaled = isSameWork && !type.isGauge;
  return {
    scale,
    samplingInterval,
    isSameWork,
    format: (value) => type.formatShortLevel(levelOf(value)),
    unit: type.levelUnit,
    caption: isRescaled ? `${scope} B is scaled to the same work as A.` : scope,
    rootLabel: isRescaled ? `${levels} for the same work` : levels,
  };
}

/**
 * If a comparison was estimated from a subset of the samples, returns the largest value that one
 * sample of A or of the scaled B stands for. Returns 0 if both sides were read in full.
 */
export function comparedSamplingInterval(
  { a, b, estimate }: Pick<Comparison, "a" | "b" | "estimate">,
  scale: number,
): number {
  if (!estimate) return 0;
  const { samplingInterval, total } = estimate;
  // After a filter by function, the totals no longer reveal which side the estimate describes.
  const isFiltered = [a, b].every((side) => Math.abs(side.total / total - 1) > 1e-6);
  const totals = [a.total, b.total * scale, ...(isFiltered ? [total, total * scale] : [])];
  return (samplingInterval / total) * Math.max(...totals);
}

/**
 * Lists at most `limit` calls of a difference, and sums up the rest. Idle time falls as work rises,
 * so idle frames go into the rest, unless `showsIdle` is set or they are the hotspot (the function
 * that explains the difference).
 */
export function changedCalls(difference: Difference, limit: number, showsIdle = false): ChangedCalls {
  const { rows: calls, note } = hideIdleRows(
    difference.calls,
    difference.a + difference.b,
    ({ caller, callee, a, b }) => ({
      name: showsIdle || caller || callee === difference.hotspot?.functionName ? "" : callee,
      value: a + b,
    }),
  );
  const sizes = calls.map(({ a, b }) => Math.abs(b - a));
  const rows = calls.filter((_, i) => i < limit && sizes[i]! >= MIN_LISTED_SHARE * sizes[0]!);
  const restOf = (side: "a" | "b"): number => {
    const rest = rows.reduce((left, row) => left - row[side], difference[side]);
    // If the rows are all that there is, only an error of rounding remains.
    return rest > 1e-9 * difference[side] ? rest : 0;
  };
  return {
    rows,
    rest: { a: restOf("a"), b: restOf("b") },
    restName: `all other code${note && " and idle frames"}`,
  };
}
