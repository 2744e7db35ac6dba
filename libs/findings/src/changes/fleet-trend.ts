import { between, mean, median, present } from "@hearth/analysis/statistics";

/**
 * The minimum number of services from which a trend is computed. With fewer services, a change in
 * one or two of them would look like a trend.
 */
export const MIN_FLEET_SIZE = 5;

/**
 * Measures how all services move together, for example with the time of day. Each service's usage
 * levels (such as its CPU time per second in each time step) are divided by that service's mean
 * level, and the trend in a step is the median of these ratios. With fewer than
 * {@link MIN_FLEET_SIZE} services, the trend is always 1.
 */
export function fleetTrend(services: readonly (readonly number[])[], stepCount: number): number[] {
  const means = services.map(mean);
  const medians = Array.from({ length: stepCount }, (_, step) => {
    const relative = services.map((levels, i) => levels[step]! / means[i]!).filter((value) => value > 0);
    return relative.length < MIN_FLEET_SIZE ? NaN : median(relative);
  });
  // Each step is smoothed with its two neighbors. While too few services are running, the trend
  // keeps its latest value, because a jump in the trend would look like a change in every service.
  let latest = present(medians)[0] ?? 1;
  return medians.map((_, step) => (latest = median(between(medians, step - 1, step + 2)) || latest));
}
