/** The pieces from which the panels build their PromQL expressions. */

/** Selects the series of a metric in the chosen namespaces and jobs. */
export function series(metric: string, ...matchers: readonly string[]): string {
  return `${metric}{${['namespace=~"$namespace"', 'job=~"$job"', ...matchers].join(", ")}}`;
}

/** Returns the increase per second of a counter, summed over all labels except those in `by`. */
export function rate(selector: string, by = ""): string {
  return `sum${grouping(by)}(rate(${selector}[$__rate_interval]))`;
}

/** Returns a quantile between 0 and 1. `buckets` selects the `_bucket` series of a histogram. */
export function quantile(share: number, buckets: string, by = ""): string {
  return `histogram_quantile(${share}, ${rate(buckets, by === "" ? "le" : `le, ${by}`)})`;
}

/** Returns the queries of a latency panel: the median and the 99th percentile. */
export function percentiles(buckets: string): Record<string, string> {
  return { median: quantile(0.5, buckets), "99th percentile": quantile(0.99, buckets) };
}

/**
 * Returns how much a counter has grown within the last five minutes.
 *
 * A series appears with its first event, which `increase` alone would miss. New series therefore
 * count with their whole value. A series that only returns after a gap in the scrapes is not new.
 */
export function recentCount(selector: string): string {
  const added = `${selector} unless last_over_time(${selector}[1h] offset 5m)`;
  return `sum((${added}) or increase(${selector}[5m]))`;
}

/**
 * Returns a gauge of the metastore's state, summed over all labels except those in `by`.
 *
 * Every node exports these gauges, and a follower's values can be outdated, so only the leader's
 * count. The maximum covers the moment in which both an old and a new leader appear.
 */
export function ofLeader(selector: string, by = ""): string {
  const labels = by === "" ? "namespace, job" : `namespace, job, ${by}`;
  return `sum${grouping(by)}(max by (${labels}) (${selector} and on (${TARGET}) ${LEADER}))`;
}

/** Groups by the label `process`, which is the pod's name on Kubernetes, and else the address. */
export function perProcess(expression: string, by = ""): string {
  const named = `label_replace(${expression}, "process", "$1", "instance", "(.+)")`;
  const labels = by === "" ? "process" : `process, ${by}`;
  return `max by (${labels}) (label_replace(${named}, "process", "$1", "pod", "(.+)"))`;
}

/**
 * Returns 0 in place of an empty result, but only while `presence` has series. A plain
 * `or vector(0)` would look healthy even if nothing were scraped.
 */
export function orZero(expression: string, presence = series("pyroscope_build_info")): string {
  return `(${expression} or 0 * count(${presence}))`;
}

function grouping(by: string): string {
  return by === "" ? "" : ` by (${by}) `;
}

/** The labels that identify a scraped process. */
export const TARGET = "namespace, job, instance";
export const LEADER = series("pyroscope_metastore_raft_state", 'state="Leader"');

// The label `route` starts with `-server.path-prefix`, if there is one.
export const PUSH_ROUTES = 'route=~".*(ingest|pusherservice_push|v1development.*)"';
export const QUERY_ROUTES =
  'route=~".*(querierservice_.*|analysisservice_.*|pyroscope_(render.*|label_values)|api_v1_(changes|pgo))"';
