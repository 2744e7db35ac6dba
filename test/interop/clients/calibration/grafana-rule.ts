/*
 * How Grafana's Pyroscope data source scales a time series. It looks the profile type up in a list
 * of its own, and goes by the unit if the type is not listed. This must not use our table of known
 * types, or the calibration could not notice where Grafana disagrees with it.
 *
 * Source: `profile-metrics.json` and `profile_metadata.go` in grafana/grafana, and `query.go` of
 * version 13.0.1 of grafana/grafana-pyroscope-datasource.
 */

/** The listed types that Grafana treats differently than their unit would suggest. */
const IS_DIVIDED: ReadonlyMap<string, boolean> = new Map([
  ["memory:inuse_space:bytes:space:bytes", false],
  ["block:contentions:count:contentions:count", true],
  ["memory:alloc_in_new_tlab_objects:count::", true],
  ["memory:alloc_objects:count:space:bytes", true],
  ["mutex:contentions:count:contentions:count", true],
  ["process_cpu:alloc_samples:count:cpu:nanoseconds", true],
  ["process_cpu:exception:count:cpu:nanoseconds", true],
  ["process_cpu:samples:count::milliseconds", true],
]);

/** Tells whether Grafana divides each point of a type by the step, and labels it "per second". */
export function grafanaDividesByStep(profileTypeId: string): boolean {
  const unit = profileTypeId.split(":")[2];
  return IS_DIVIDED.get(profileTypeId) ?? (unit === "bytes" || unit === "nanoseconds");
}
