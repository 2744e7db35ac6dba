import { formatAddress, type Address } from "@hearth/reports/text/address";
import { addFilter, equals, formatFilters, parseFilters } from "@hearth/reports/text/filters";

import { findId, parseSpanId, SPAN_LABELS } from "../selection/sample-ids.ts";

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
    return find ? formatAddress("services", { from: get("from"), to: get("to"), find }) : undefined;
  }
  if (!text) return undefined;
  // The server explains what is wrong with an invalid ID.
  const id = parseSpanId(text) ?? equals(spanId ? "span_id" : "trace_id", text);
  return formatAddress("service", { ...rest, q: formatFilters(addFilter(filters, id)) });
}
