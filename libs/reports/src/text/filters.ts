import { SPY_LABELS } from "@hearth/labels/sender-labels";
import { literalPattern } from "@hearth/labels/literal-pattern";

import { printableJson } from "./printable.ts";

export type Operator = "=" | "!=" | "=~" | "!~";

export interface Filter {
  readonly name: string;
  readonly operator: Operator;
  readonly value: string;
}

export interface ParsedFilters {
  /** The filters up to the first syntax error. */
  readonly filters: readonly Filter[];
  readonly error?: { readonly message: string; readonly index: number };
}

/** Filters with these names select spans, traces or single profiles, and not series. */
export const ID_LABELS: readonly string[] = ["span_id", "trace_id", "profile_id"];

const PLAIN_NAME = /^[a-zA-Z_]\w*$/u;

/** The four tokens of a filter, each with the description that an error message uses. */
const TOKENS = [
  [/^(?:[a-zA-Z_][\w.]*|"(?:[^"\\]|\\.)+")/u, "a label name"],
  [/^(?:=~|!~|!=|=)/u, "=, !=, =~ or !~"],
  [/^"(?:[^"\\]|\\.)*"/u, "a value in double quotes"],
  [/^(?:,|$)/u, "a comma"],
] as const;

/** Parses label matchers without braces, such as `region="eu",version=~"2.*"`. */
export function parseFilters(text: string): ParsedFilters {
  const filters: Filter[] = [];
  let rest = text.trimStart();
  while (rest !== "") {
    const tokens: string[] = [];
    for (const [pattern, expected] of TOKENS) {
      const index = text.length - rest.length;
      const token = pattern.exec(rest)?.[0];
      if (token === undefined) return { filters, error: { message: `Expected ${expected}`, index } };
      try {
        tokens.push(token.startsWith('"') ? (JSON.parse(token) as string) : token);
      } catch {
        return { filters, error: { message: "Write a backslash as \\\\", index } };
      }
      rest = rest.slice(token.length).trimStart();
    }
    const [name = "", operator, value = ""] = tokens;
    filters.push({ name, operator: operator as Operator, value });
  }
  return { filters };
}

export function formatFilters(filters: readonly Filter[]): string {
  return filters
    .map(({ name, operator, value }) => formatLabelName(name) + operator + printableJson(value))
    .join(",");
}

export function formatLabelName(name: string): string {
  return PLAIN_NAME.test(name) ? name : printableJson(name);
}

/** Only `=` selects a span, trace or profile. The server treats other filters as those on any label. */
export function isIdFilter({ name, operator, value }: Filter, names = ID_LABELS): boolean {
  return names.includes(name) && operator === "=" && value !== "";
}

export function selectorOf(service: string, filters: readonly Filter[] = []): string {
  return `{${formatFilters([equals("service_name", service), ...filters])}}`;
}

export function withoutBraces(selector: string): string {
  return selector.trim().replace(/^\{(.*)\}$/su, "$1");
}

/** Splits a label selector into its service, and its other matchers without braces. */
export function splitSelector(selector: string): { service: string; filters: string } {
  const matchers = withoutBraces(selector);
  const { filters, error } = parseFilters(matchers);
  const service = filters.find(({ name, operator }) => name === "service_name" && operator === "=");
  // Text that we cannot parse is passed on, so that the view reports the error.
  const rest = error ? matchers : formatFilters(filters.filter((filter) => filter !== service));
  return { service: service?.value ?? "", filters: rest };
}

export function equals(name: string, value: string): Filter {
  return { name, operator: "=", value };
}

/** Returns a filter that matches exactly the given values, of which there must be at least one. */
export function anyOf(name: string, values: readonly string[]): Filter {
  if (values.length === 1) return equals(name, values[0]!);
  return { name, operator: "=~", value: literalPattern(values) };
}

export function hasFilter(filters: readonly Filter[], filter: Filter): boolean {
  return filters.some((other) => isSame(other, filter));
}

/**
 * Adds a filter. An `=` filter replaces all filters on the same label. Any other filter replaces
 * only the `=` filters on that label, so exclusions accumulate.
 */
export function addFilter(filters: readonly Filter[], filter: Filter): Filter[] {
  const isReplaced = (other: Filter): boolean =>
    other.name === filter.name && (filter.operator === "=" || other.operator === "=");
  return [...removeFilter(filters, filter).filter((other) => !isReplaced(other)), filter];
}

export function removeFilter(filters: readonly Filter[], filter: Filter): Filter[] {
  return filters.filter((other) => !isSame(other, filter));
}

/**
 * Returns whether a label is worth showing within one service. The labels `otel.scope.*` and those
 * of a spy describe the profiler, and not the program.
 */
export function isUserLabel(name: string): boolean {
  return !/^(?:__|otel[._]scope[._])/u.test(name) && name !== "service_name" && !SPY_LABELS.includes(name);
}

function isSame(a: Filter, b: Filter): boolean {
  return a.name === b.name && a.operator === b.operator && a.value === b.value;
}
