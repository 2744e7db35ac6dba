import { plural } from "../text/numbers.ts";

/*
 * A profiler sees only the processes and threads that it runs in. `hearth exec` therefore also
 * measures the CPU time of the whole run, and saves both numbers in a text file beside the profile.
 */

export interface Coverage {
  readonly profiledNanos: number;
  /** The CPU time of the program and its descendants, without launchers and the profiler. */
  readonly runNanos: number;
  /** The number of processes whose CPU time is in neither number. */
  readonly lostCount: number;
}

/** Garbage collectors and compilers have threads of their own, so much less than all is normal. */
const MIN_SHARE = 0.5;
/** Less than this may be the rounding of the system's counters, or the end of a process. */
const MIN_MISSING_NANOS = 0.15e9;
/**
 * A check cannot pass if the cost has risen by this share in a way that the profile doesn't explain,
 * such as outside of it, or evenly in production traffic.
 */
export const MAX_UNEXPLAINED_RISE = 0.3;

const SENTENCE =
  /^The profile covers ([\d.]{1,20}) s of the ([\d.]{1,20}) s of CPU time that the run took(?:, not counting (\d{1,9}) )?/mu;
const ADVICE =
  "The rest is in other programs, native threads, or processes that were killed or lost NODE_OPTIONS. " +
  "Run the program that does the work directly, pass the environment on to children, and let them end before their parent.";

/** Returns the sentence that `parseCoverage` reads. */
export function describeCoverage({ profiledNanos, runNanos, lostCount }: Coverage): string {
  const lost =
    lostCount > 0 ? `, not counting ${plural(lostCount, "process", "processes")} that left no profile` : "";
  return `The profile covers ${seconds(profiledNanos)} of the ${seconds(runNanos)} of CPU time that the run took${lost}.`;
}

/** Finds the sentence of `describeCoverage` in a text. */
export function parseCoverage(text: string): Coverage | undefined {
  const [, profiled, run, lost = 0] = SENTENCE.exec(text) ?? [];
  if (profiled === undefined) return undefined;
  return { profiledNanos: 1e9 * Number(profiled), runNanos: 1e9 * Number(run), lostCount: Number(lost) };
}

/** Returns a warning with advice if a profile covers too little of its run's CPU time. */
export function coverageProblem(coverage: Coverage | undefined): string | undefined {
  if (!coverage) return undefined;
  const { profiledNanos, runNanos, lostCount } = coverage;
  const isLittle = profiledNanos < MIN_SHARE * runNanos && runNanos - profiledNanos > MIN_MISSING_NANOS;
  return isLittle || lostCount > 0 ? `${describeCoverage(coverage)} ${ADVICE}` : undefined;
}

/** The measured runs of one side, and the operations in each of them. */
export interface RunCoverages {
  readonly coverages: readonly Coverage[];
  readonly operations: number;
}

/** Returns a warning if the CPU time outside of the profiles is clearly higher in B than in A. */
export function describeUnprofiledIncrease(
  a: RunCoverages,
  b: RunCoverages,
  maxIncrease: number,
): string | undefined {
  if (a.coverages.length === 0 || b.coverages.length === 0) return undefined;
  const mean = ({ coverages }: RunCoverages, field: keyof Coverage): number =>
    coverages.reduce((sum, each) => sum + each[field], 0) / coverages.length;
  const missing = (side: RunCoverages): number => mean(side, "runNanos") - mean(side, "profiledNanos");
  const scale = b.operations / a.operations;
  const [before, after] = [scale * missing(a), missing(b)];
  const allowed = Math.max(MAX_UNEXPLAINED_RISE, maxIncrease) * scale * mean(a, "runNanos");
  return after - before > Math.max(allowed, MIN_MISSING_NANOS)
    ? `The CPU time outside of the profile grew from ${seconds(before)} to ${seconds(after)} per run. ${ADVICE}`
    : undefined;
}

function seconds(nanos: number): string {
  return `${(nanos / 1e9).toFixed(2)} s`;
}
