import { between, mean, median, present } from "../statistics.ts";

/** With fewer services, a change in one or two of them would look like a trend. */
export const MIN_FLEET_SIZE = 5;

/**
 * Measures how all services move together, such as with the time of day. The trend of a step is the
 * median of each service's level divided by its mean level. A small fleet has a constant trend.
 */
export function fleetTrend(services: readonly (readonly number[])[], stepCount: number): number[] {
  const means = services.map(mean);
  const medians = Array.from({ length: stepCount }, (_, step) => {
    const relative = services.map((levels, i) => levels[step]! / means[i]!).filter((value) => value > 0);
    return relative.length < MIN_FLEET_SIZE ? NaN : median(relative);
  });
  // The trend holds its value while too few services run, so that it never jumps on its own.
  let latest = present(medians)[0] ?? 1;
  return medians.map((_, step) => (latest = median(between(medians, step - 1, step + 2)) || latest));
}
