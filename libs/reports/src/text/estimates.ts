import { errorOf, ESTIMATE_WARNING_START, type Estimate } from "@hearth/analysis/estimate";

import { capitalize } from "./names.ts";

/** The error of a result that was estimated from a subsample, as `X-Hearth-Warning` states it. */
export interface EstimateWarning extends Pick<Estimate, "samplingInterval"> {
  /** Names the value that has the error. It is the start of a sentence that ends in "±5%". */
  readonly claim: string;
  /** How far that value may be off, in percent of it. */
  readonly errorPercent: number;
}

/** Separates the estimate in `X-Hearth-Warning` from the warnings about an incomplete result. */
export function splitWarning(header: string | null): { warning: string; estimate?: EstimateWarning } {
  const sentences = (header ?? "").split("; ");
  const last = sentences.pop()!;
  const found =
    last.startsWith(ESTIMATE_WARNING_START) &&
    /^[^:]*: ([^+]+) \+\/-([\d.e+]+)% \(sampling_interval=([\d.e+]+)/u.exec(last);
  if (!found) return { warning: header ?? "" };
  const estimate = { samplingInterval: Number(found[3]), claim: found[1]!, errorPercent: Number(found[2]) };
  return { warning: sentences.join("; "), estimate };
}

/** Returns the estimate with the largest error, which is an upper bound for all of them. */
export function leastPrecise(estimates: readonly EstimateWarning[]): EstimateWarning | undefined {
  return estimates.toSorted((a, b) => b.errorPercent - a.errorPercent)[0];
}

export function describeEstimate({ claim, errorPercent }: EstimateWarning): string {
  return `Estimated from a part of the samples. ${capitalize(claim)} ±${errorPercent}%.`;
}

/** Says how large a function could be without appearing in an estimate. */
export function describeDetectionLimit({ samplingInterval, total }: Estimate): string {
  const percent = Math.min(100, (100 * errorOf(0, samplingInterval)) / total);
  return `estimate could have missed up to ${Number(percent.toPrecision(2))}% of the total of all stacks`;
}
