import { formatAddress, type Address } from "@hearth/reports/text/address";
import { parseFilters, splitSelector } from "@hearth/reports/text/filters";

import { findId, SPAN_LABELS } from "../selection/sample-ids.ts";

/** The paths of Pyroscope's own pages, which bookmarks and dashboards may still link to. */
export const PYROSCOPE_PATHS: readonly string[] = ["explore", "comparison", "comparison-diff"];

/** Returns our equivalent of a link to Pyroscope's UI, or undefined for any other link. */
export function translatePyroscopeLink(path: string, { get }: Address): string | undefined {
  if (!PYROSCOPE_PATHS.includes(path) && !(path === "" && get("query"))) return undefined;
  const time = { from: get("from"), to: get("until", get("to")) };
  if (!path.startsWith("comparison")) {
    const { service, type, filters } = splitQuery(get("query"));
    return service
      ? formatAddress("service", { service, type, q: filters, by: get("groupBy"), ...time })
      : formatAddress("services", {
          type,
          find: findId(parseFilters(filters).filters, SPAN_LABELS)?.value,
          ...time,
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
    ...time,
  });
}

/** Splits a query of the form `type{service_name="checkout",region="eu"}`. */
function splitQuery(query: string): { service: string; type: string; filters: string } {
  const [, type = "", selector = ""] = /^([^{]*)(\{.*\})?$/su.exec(query.trim()) ?? [];
  return { type, ...splitSelector(selector) };
}
