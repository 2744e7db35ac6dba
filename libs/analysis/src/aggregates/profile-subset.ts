/*
 * Beyond some hundred thousand samples, the noise between identical runs decides what a comparison
 * can show, not the number of samples. So a large selection is evaluated from a random subset of
 * its profiles, a {@link ProfileSubset}. Whether a profile is chosen follows from its time and ID
 * alone, so the choice doesn't depend on blocks or backends. The chosen profiles lie in a few
 * windows of time, so that most pages of a block are never read.
 */
import { stableMix } from "@hearth/symbols";

/**
 * Each period has one window at a pseudorandom place. Of the window's profiles, `share` are chosen.
 */
export interface ProfileSubset {
  readonly periodMs: number;
  readonly windowMs: number;
  readonly share: number;
}

export interface SelectionSize {
  readonly valueCount: number;
  readonly profileCount: number;
  /** The usual time between two profiles of one instance. */
  readonly intervalMs: number;
}

/** The chosen profiles should have about this many stack samples in all. */
const SAMPLED_VALUES = 300_000;
/**
 * However large profiles are, the statistical tests need enough of them to see how much they
 * scatter.
 */
const MIN_SAMPLED_PROFILES = 128;
/**
 * With several windows in a time bucket, a periodic job cannot decide what the bucket looks like.
 */
const WINDOWS_PER_BUCKET = 4;

/** Returns undefined if a selection is so small that leaving out profiles would gain little. */
export function planSubset(size: SelectionSize, bucketMs: number): ProfileSubset | undefined {
  const rate = Math.max(SAMPLED_VALUES / size.valueCount, MIN_SAMPLED_PROFILES / size.profileCount);
  if (rate > 1 / 2) return undefined;
  const periodMs = bucketMs / WINDOWS_PER_BUCKET;
  // A window of whole intervals has the same number of profiles from every instance.
  const intervalMs = size.intervalMs || periodMs;
  const windowMs = Math.min(periodMs, Math.ceil((rate * periodMs) / intervalMs) * intervalMs);
  return { periodMs, windowMs, share: (rate * periodMs) / windowMs };
}

/** Tells whether a subset has the profile of this time, whose 16-byte ID starts at `ids[at]`. */
export function isInSubset(subset: ProfileSubset, timeMs: number, ids: Uint8Array, at: number): boolean {
  const { periodMs, windowMs, share } = subset;
  const period = Math.floor(timeMs / periodMs);
  // A window that would pass the end of its period continues at the start.
  if ((timeMs + fractionOf(stableMix(0, period)) * periodMs) % periodMs >= windowMs) return false;
  let hash = stableMix(1, timeMs);
  for (let i = at; i < at + 16; i++) hash = stableMix(hash, ids[i]!);
  return fractionOf(hash) < share;
}

function fractionOf(hash: number): number {
  return (hash >>> 0) / 2 ** 32;
}
