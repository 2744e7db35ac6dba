import { SESSION_LABEL, type Label } from "@hearth/labels";
import { parseApplicationName } from "./application-name.ts";
import { parseTimeParameter } from "./time-parameter.ts";

/** Query parameters of `/ingest`. */
export interface IngestParameters {
  readonly labels: readonly Label[];
  readonly fromNanos: bigint;
  readonly untilNanos: bigint;
  readonly format: string;
  readonly spyName: string;
}

/**
 * Parses the query parameters of an `/ingest` request. If a parameter is repeated, its first value
 * is used.
 *
 * @throws {InvalidArgumentError} if a parameter is invalid.
 */
export function parseIngestParameters(query: URLSearchParams, nowNanos: bigint): IngestParameters {
  const { service, tags } = parseApplicationName(query.get("name") ?? "");
  const spyName = query.get("spyName") || "unknown";
  return {
    labels: seriesLabels(service, tags, spyName),
    fromNanos: parseTimeParameter("from", query.get("from") ?? "", nowNanos),
    untilNanos: parseTimeParameter("until", query.get("until") ?? "", nowNanos),
    format: query.get("format") ?? "",
    spyName,
  };
}

/**
 * Returns the labels of the series. Tags that start with two underscores are reserved for the
 * server and are dropped, except for the session ID.
 */
function seriesLabels(service: string, tags: readonly Label[], spyName: string): Label[] {
  const own = tags.filter(({ name }) => !name.startsWith("__") || name === SESSION_LABEL);
  const labels = new Map(own.map(({ name, value }) => [name, value]));
  if (!labels.get("service_name")) labels.set("service_name", service);
  labels.set("__delta__", "false");
  labels.set("pyroscope_spy", spyName);
  return Array.from(labels, ([name, value]) => ({ name, value })).filter(({ value }) => value !== "");
}
