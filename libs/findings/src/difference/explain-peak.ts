/*
 * A peak is explained in three steps: `choosePeriods` finds a baseline, `locatePeak` finds the
 * label values that have the extra cost, and `explainPeak` finds the code. Side A is the baseline
 * and side B the peak. A level is a value per second, or a gauge's mean per instance. See
 * docs/concepts/findings.md.
 */
import { isGauge } from "@hearth/labels/known-types";

import { mapSides, type Sides } from "../regressions/row-table.ts";
import type { ComparedSelection, MeasuredPeriod } from "../changes/change-report.ts";
import type { ChangeExplanation, LabelChange } from "../explanation.ts";
import { MIN_CHANGE } from "../thresholds.ts";
import { type Difference, explainDifference } from "./difference.ts";
import { FALLBACK_LABELS, findLabelChanges, type TalliedSide } from "./label-changes.ts";
import type { PeakPeriods } from "./periods.ts";

/** The JSON form of `hearth.v1.ExplainPeakResponse`, which documents the fields. */
export interface PeakExplanation extends Partial<Sides<MeasuredPeriod>> {
  readonly outcome: "explained" | "usual" | "instances_changed" | "no_samples" | "no_baseline";
  readonly explanation?: ChangeExplanation;
  readonly difference?: Difference;
  readonly selectionA?: ComparedSelection;
  readonly selectionB?: ComparedSelection;
}

/** The difference within the samples that a peak's labels select. */
export interface ComparedPeak {
  readonly difference: Difference;
  readonly selections: Sides<ComparedSelection>;
  /** Whether side A consists of other instances, because those of side B are new. */
  readonly isAgainstPeers: boolean;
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
const UNUSUAL = { selected: { z: 2, change: MIN_CHANGE }, searched: { z: 5, change: 0.25 } };
/** An instance is named only if its own gauge changed by this fraction of its `LabelChange`. */
const MIN_OWN_CHANGE = 0.25;

/** Compares the label values of two periods. `isSelected` says that a person chose the peak. */
export function locatePeak(
  periods: PeakPeriods,
  sides: Sides<Omit<TalliedSide, "endMs">>,
  isSelected: boolean,
): LocatedPeak {
  const { a, b } = mapSides(sides, ({ level }, key) => ({ ...periods[key], level }));
  const labels = findLabelChanges(
    mapSides(sides, (side, key) => ({ ...side, endMs: periods[key].endMs })),
    periods.noise,
  );
  const { z, change } = UNUSUAL[isSelected ? "selected" : "searched"];
  const size = isSelected ? Math.abs(b.level - a.level) : b.level - a.level;
  const isLarge = size > Math.max(z * periods.noise, change * a.level);
  const telling = labels.filter(({ name }) => !FALLBACK_LABELS.includes(name));
  // A label can make a peak unusual by itself: one hot pod among hundreds hardly moves their total,
  // and an endpoint whose requests start to wait may not move it at all.
  const isUnusual =
    periods.hasGivenBaseline ||
    isLarge ||
    telling.some((label) => isSelected || label.isSampleLabel || size > z * periods.noise);
  return { a, b, labels: isUnusual ? labels : [], isUnusual };
}

/**
 * Explains a peak within the profiles that `question` selects.
 *
 * @param peak - undefined if there is no time to compare with.
 * @param compared - undefined unless the peak is unusual.
 */
export function explainPeak(
  peak: LocatedPeak | undefined,
  compared: ComparedPeak | undefined,
  question: { readonly profileTypeId: string; readonly labelSelector: string },
): PeakExplanation {
  if (!peak) return { outcome: "no_baseline" };
  const { a, b, labels } = peak;
  const { profileTypeId, labelSelector } = question;
  if (b.level === 0) return { outcome: "no_samples", a, b };
  const amount = { profileTypeId, a: a.level, b: b.level };
  if (!compared) return { outcome: "usual", a, b, explanation: { amount } };
  const { difference, selections, isAgainstPeers } = compared;
  const instances = isGauge(profileTypeId) && labels.find(({ isSampleLabel }) => !isSampleLabel);
  // In a steady fleet, an instance changes by more than its part of the mean does.
  if (instances && (difference.b - difference.a) / instances.change < MIN_OWN_CHANGE)
    return { outcome: "instances_changed", a, b, explanation: { amount } };
  // The mean of all instances says little about the one that grew, and a new instance has no level
  // before the peak. Both have the amounts of the difference instead.
  const isOwnAmount = instances || (isAgainstPeers && labels.length === 0);
  const explanation = {
    ...explainDifference(difference, { profileTypeId }),
    ...(!isOwnAmount && { amount }),
    place: { labelSelector, labels },
  };
  return {
    outcome: "explained",
    a: { ...a, startMs: selections.a.start, endMs: selections.a.end },
    b,
    explanation,
    difference,
    selectionA: selections.a,
    selectionB: selections.b,
  };
}
