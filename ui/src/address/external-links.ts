import { formatAddress, type Address } from "@hearth/reports/text/address";
import { addFilter, equals, formatFilters, parseFilters, splitSelector } from "@hearth/reports/text/filters";

import { findId, parseSpanId, SPAN_LABELS } from "../selection/sample-ids.ts";

/** The paths of Pyroscope's own pages, which bookmarks and dashboards may still link to. */
export const PYROSCOPE_PATHS: readonly string[] = ["explore", "comparison", "comparison-diff"];

/** Returns our equivalent of a link to Pyroscope's UI, or undefined for any other link. */
export function translatePyroscopeLink(path: string, { get }: Address): string | undefined {
  if (!PYROSCOPE_PATHS.includes(path) && !(path === "" && get("query"))) return undefined;
  const scope = { from: get("from"), to: get("until", get("to")), tenant: get("tenant") };
  if (!path.startsWith("comparison")) {
    const { service, type, filters } = splitQuery(get("query"));
    return service
      ? formatAddress("service", { service, type, q: filters, by: get("groupBy"), ...scope })
      : formatAddress("services", {
          type,
          find: findId(parseFilters(filters).filters, SPAN_LABELS)?.value,
          ...scope,
        });
  }
  const left = splitQuery(get("leftQuery", get("query")));
  return formatAddress("compare", {
    service: left.service,
    type: left.type,
    a: left.filters,
    b: splitQuery(get("rightQuery", get("query"))).filters,
    afrom: get("leftFrom"),
    ato: get("leftUntil"),
    bfrom: get("rightFrom"),
    bto: get("rightUntil"),
    ...scope,
  });
}

/**
 * Lets a tracing tool link to `?span_id=…` or `?trace_id=…`. With a service, the ID becomes a
 * filter. Without one, it becomes the search of the start page, which looks in all services.
 * Returns undefined for any other link.
 */
export function translateSpanLink({ params, get }: Address): string | undefined {
  const { span_id: spanId, trace_id: traceId, ...rest } = params;
  const { filters } = parseFilters(get("q"));
  const text = spanId || traceId;
  if (!get("service")) {
    const find = text || findId(filters, SPAN_LABELS)?.value;
    const scope = { from: get("from"), to: get("to"), tenant: get("tenant") };
    return find ? formatAddress("services", { find, ...scope }) : undefined;
  }
  if (!text) return undefined;
  // The server explains what is wrong with an invalid ID.
  const id = parseSpanId(text) ?? equals(spanId ? "span_id" : "trace_id", text);
  return formatAddress("service", { ...rest, q: formatFilters(addFilter(filters, id)) });
}

/** Splits a query of the form `type{service_name="checkout",region="eu"}`. */
function splitQuery(query: string): { service: string; type: string; filters: string } {
  const [, type = "", selector = ""] = /^([^{]*)(\{.*\})?$/su.exec(query.trim()) ?? [];
  return { type, ...splitSelector(selector) };
}
