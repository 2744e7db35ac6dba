/**
 * Spans, traces and single profiles are selected with filters such as `span_id="…"`. They look like
 * label filters, but the IDs are stored with the samples. `AnalysisService` understands them in a
 * selector, whereas Pyroscope's APIs would find no series with such a label.
 */
import {
  equals,
  type Filter,
  formatFilters,
  ID_LABELS,
  isIdFilter,
  parseFilters,
} from "@hearth/reports/text/filters";

interface Selected {
  readonly selector: string;
}

export const PROFILE_ID = "profile_id";
export const SPAN_LABELS: readonly string[] = ["span_id", "trace_id"];

/** A span ID, a trace ID, or a W3C `traceparent` header, of which we take the trace ID. */
const PASTED_ID = /^(?:0x)?([\da-f]{16}|[\da-f]{32})$|^[\da-f]{2}-([\da-f]{32})-[\da-f]{16}-[\da-f]{2}$/u;

/** Returns the filter for a pasted span or trace ID, or undefined if the text is something else. */
export function parseSpanId(text: string): Filter | undefined {
  const bare = text
    .trim()
    .toLowerCase()
    .replace(/^\{?(?:span|trace)_?id\s*[=:]\s*(?!\s)"?([^"]*)"?\}?$/u, "$1");
  const match = PASTED_ID.exec(bare);
  const id = match?.[1] ?? match?.[2];
  return id === undefined ? undefined : equals(id.length === 16 ? "span_id" : "trace_id", id);
}

/** Turns an ID that was pasted at the end of the text of filters into a filter of its own. */
export function withPastedId(text: string): string {
  const [, before = "", last = ""] = /^(.*")?[\s,]*([^"]*)$/su.exec(text) ?? [];
  const id = parseSpanId(last);
  const { filters, error } = parseFilters(before);
  return id && !error
    ? formatFilters([...filters.filter(({ name }) => !SPAN_LABELS.includes(name)), id])
    : text;
}

/** Returns the first filter that selects one of the given kinds of IDs. */
export function findId(filters: readonly Filter[], names: readonly string[]): Filter | undefined {
  return filters.find((filter) => isIdFilter(filter, names));
}

export function filtersOf({ selector }: Selected): readonly Filter[] {
  return parseFilters(selector.slice(1, -1)).filters;
}

/** Leaves out the filters on IDs, which would match nothing at another time or in another pod. */
export function labelFilters(filters: readonly Filter[]): Filter[] {
  return filters.filter((filter) => !isIdFilter(filter));
}

/** Widens a selection by removing its filters on the given IDs. */
export function withoutIds<T extends Selected>(selection: T, names = ID_LABELS): T {
  const filters = filtersOf(selection).filter((filter) => !isIdFilter(filter, names));
  return { ...selection, selector: `{${formatFilters(filters)}}` };
}

/** Returns "span", "trace" or "profile". */
export function idNoun({ name }: Filter): string {
  return name.replace("_id", "");
}
