/**
 * Marks the baseline samples in the output of `go tool pprof -diff_base`. We ignore this label, so
 * that the negative values of the baseline are subtracted from the other samples.
 */
export const BASE_LABEL = "pprof::base";

/**
 * Returns whether the profile has a sample type named `samples`. Callers use this to decide how to
 * handle negative values.
 *
 * If the profile has that type, all of a sample's values describe the same events, so one negative
 * value invalidates them all. Otherwise, the values are independent (allocated and in-use memory,
 * for example), and only the negative value is invalid.
 */
export function countsSamples(types: readonly string[]): boolean {
  return types.includes("samples");
}
