/*
 * A peak is explained in three steps: `choosePeriods` finds a baseline, `locatePeak` finds the
 * label values that have the extra cost, and `explainPeak` finds the code. Side A is the baseline
 * and side B the peak. A level is a value per second, or a gauge's mean per instance. See
 * docs/concepts/findings.md.
 */
import { isGauge } from "@hearth/labels/known-types";

import { mapSides, type Sides } from "../regressions/row-table.ts";
import type { MeasuredPeriod } from "../changes/change-report.ts";
import { asWord } from "../verdicts.ts";
import { partText } from "../amounts.ts";
import { describeCode, describeLevels, type Difference } from "./difference.ts";
import { FALLBACK_LABELS, findLabelChanges, type LabelChange, type TalliedSide } from "./label-changes.ts";
import type { PeakPeriods } from "./periods.ts";

/** The JSON form of `hearth.v1.ExplainPeakResponse`, which documents the fields. */
export interface PeakExplanation extends Partial<Sides<MeasuredPeriod>> {
  readonly summary: string;
  readonly labels: readonly LabelChange[];
  readonly difference?: Difference;
}

export interface LocatedPeak extends Sides<MeasuredPeriod> {
  readonly labels: readonly LabelChange[];
  /** Whether the difference is more than the ordinary scatter, and so worth reading samples for. */
  readonly isUnusual: boolean;
}

/**
 * A difference is unusual if it exceeds both `z` standard deviations and the fraction `change` of
 * the baseline. Every chart has a highest point, so a peak that we searched for must be larger than
 * one that a person selected.
 */
const UNUSUAL = { selected: { z: 2, change: 0.03 }, searched: { z: 5, change: 0.25 } };
/** An instance is named only if its own gauge changed by this fraction of its `LabelChange`. */
const MIN_OWN_CHANGE = 0.25;

/** Compares the label values of two periods. `isSelected` says that a person chose the peak. */
export function locatePeak(
  periods: PeakPeriods,
  sides: Sides<TalliedSide>,
  isSelected: boolean,
): LocatedPeak {
  const { a, b } = mapSides(sides, ({ level }, key) => ({ ...periods[key], level }));
  const labels = findLabelChanges(sides, periods.noise);
  const { z, change } = UNUSUAL[isSelected ? "selected" : "searched"];
  const size = isSelected ? Math.abs(b.level - a.level) : b.level - a.level;
  const isLarge = size > Math.max(z * periods.noise, change * a.level);
  const telling = labels.filter(({ name }) => !FALLBACK_LABELS.includes(name));
  // A label can make a peak unusual by itself: one hot pod among hundreds hardly moves their total,
  // and an endpoint whose requests start to wait may not move it at all.
  const isUnusual =
    isLarge || telling.some((label) => isSelected || label.isSampleLabel || size > z * periods.noise);
  return { a, b, labels: isUnusual ? labels : [], isUnusual };
}

/**
 * Puts a peak into words.
 *
 * @param peak - undefined if there is no time to compare with.
 * @param difference - the difference within the samples that the peak's labels select. It is
 *   undefined unless the peak is unusual.
 */
export function explainPeak(
  peak: LocatedPeak | undefined,
  difference: Difference | undefined,
  profileTypeId: string,
): PeakExplanation {
  if (!peak) return { summary: "There is no time to compare with. Choose a longer time range.", labels: [] };
  const { a, b, labels } = peak;
  if (b.level === 0) return { a, b, labels: [], summary: "There are no samples in that time." };
  const levels = describeLevels({ a: a.level, b: b.level }, { profileTypeId });
  if (!difference) return { a, b, labels, summary: `${levels} That is within the usual variation.` };
  // The mean of all instances says little about the one that grew.
  const place = isGauge(profileTypeId) && labels.find(({ isSampleLabel }) => !isSampleLabel);
  // In a steady fleet, an instance changes by more than its part of the mean does.
  if (place && (difference.b - difference.a) / place.change < MIN_OWN_CHANGE)
    return { a, b, labels: [], summary: `${levels} Instances have come or gone, which moves the mean.` };
  const own = describeLevels(difference, { profileTypeId }).replace(/^.* per instance/u, "There, it");
  const sentences = [
    levels,
    describeLabels(peak, profileTypeId),
    ...(place ? [own] : []),
    describeCode(difference, { profileTypeId }, isGauge(profileTypeId) ? undefined : b.level - a.level),
  ];
  return { a, b, labels, difference, summary: sentences.join(" ") };
}

function describeLabels({ a, b, labels }: LocatedPeak, profileTypeId: string): string {
  if (labels.length === 0) return "No label value stands out.";
  const parts = labels.map(({ name, values, change, isSampleLabel }) => {
    const place = `${isSampleLabel ? "in" : "on"} ${asWord(name)}=${values.map(asWord).join(" or ")}`;
    return `${partText(change, b.level - a.level, { profileTypeId })} is ${place}.`;
  });
  return parts.join(" ");
}
