import { decodeUsage, type UsageReports } from "@hearth/analysis/queries";
import { isGauge, mergeUsage, rangeLevelOf } from "@hearth/analysis/usage";
import { type LocatedPeak, locatePeak } from "@hearth/findings";
import type { PeakPeriods } from "@hearth/findings/periods";

/** A period's totals by time and by label value (tallies), and the duration for its rates. */
type TalliedReports = UsageReports & { readonly divisorMs: number };

export interface PeakTask extends Readonly<Record<"a" | "b", TalliedReports>> {
  readonly profileTypeId: string;
  readonly periods: PeakPeriods;
  /** Whether the user selected the peak's time, rather than the server searching for it. */
  readonly isSelected: boolean;
}

/** Decodes the tallies of a peak and its baseline, and finds the label values that differ. */
export function locatePeakIn({ profileTypeId, periods, a, b, isSelected }: PeakTask): LocatedPeak {
  const sideOf = (reports: TalliedReports) => {
    const { groups, tallies } = decodeUsage(reports);
    const usage = mergeUsage(groups, reports.grid);
    const level = rangeLevelOf(usage, reports, isGauge(profileTypeId));
    return { tallies, total: usage.total, level, intervalMs: usage.intervalMs };
  };
  return locatePeak(periods, { a: sideOf(a), b: sideOf(b) }, isSelected);
}
