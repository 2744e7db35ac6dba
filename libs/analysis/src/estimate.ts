/*
 * An estimate is computed from only some of the samples, the retained ones. Its sampling interval
 * is the largest value, such as an amount of CPU time, that one of them stands for. Servers and
 * clients share these definitions; see docs/concepts/estimates.md. The file imports nothing,
 * because the browser loads it too.
 */

/** The JSON form of `hearth.v1.Estimate`, which documents the fields. */
export interface Estimate {
  readonly samplingInterval: number;
  readonly total: number;
  readonly errorPercent?: number;
}

/** The response header that is present if the result is an estimate. Its value is JSON. */
export const ESTIMATE_HEADER = "x-hearth-estimate";

/** The value of {@link ESTIMATE_HEADER}: what `X-Hearth-Warning` says in its last sentence. */
export interface EstimateHeader extends Pick<Estimate, "samplingInterval"> {
  /** Names the value that has the error. It is the start of a sentence that ends in "±5%". */
  readonly claim: string;
  /** How far that value may be off, in percent of it. */
  readonly errorPercent: number;
  /** How many characters at the start of `X-Hearth-Warning` are about something else. */
  readonly otherWarningsLength: number;
}

/** The warning about an estimate starts with these words. It comes last, and has no semicolon. */
export const ESTIMATE_WARNING_START = "this result is an estimate";

/** Returns how far an estimated value may be off in either direction, in at least 95% of cases. */
export function errorOf(value: number, samplingInterval: number): number {
  // With fewer than three retained samples, the square root would promise too much.
  return Math.max(2 * Math.sqrt(value * samplingInterval), 3 * samplingInterval);
}

/**
 * Tells whether the choice of retained samples alone could explain the difference of two values.
 * The bound of `errorOf` is doubled, because one in twenty unchanged values may exceed it, and a
 * graph has thousands.
 *
 * @param samplingInterval - 0 if the values are exact.
 */
export function isSamplingNoise(a: number, b: number, samplingInterval = 0): boolean {
  return Math.abs(b - a) < 2 * errorOf(a + b, samplingInterval);
}
