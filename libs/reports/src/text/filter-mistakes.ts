/*
 * A misspelled filter is still a valid one. The server responds with no profiles, or with all of
 * them if the filter is negative. So clients compare filters with the labels that exist.
 */
import { formatFilters, ID_LABELS, isIdFilter, isUserLabel, type Filter, type Operator } from "./filters.ts";
import { quote, suggest, suggestionsFor } from "./suggestions.ts";

/** Lists the labels in the time range of a query, among the series that a selector finds. */
export interface LabelLookup {
  readonly names: (selector: string) => Promise<readonly string[]>;
  readonly values: (selector: string, name: string) => Promise<readonly string[]>;
}

/** A filter whose label or value no profile has. */
export interface FilterMistake {
  readonly filter: Filter;
  readonly unknown: "name" | "value";
  /** The names or values that do exist. */
  readonly known: readonly string[];
}

/** Each filter costs up to two requests. People do not type more filters than this. */
const MAX_CHECKED_FILTERS = 10;

const LITERAL_OPERATORS: Readonly<Record<Operator, Operator>> = {
  "=": "=",
  "!=": "!=",
  "=~": "=",
  "!~": "!=",
};

/**
 * Returns the filters that may be misspelled. If a selection has profiles, they prove its other
 * filters right, so most queries need no check.
 */
export function doubtfulFilters(filters: readonly Filter[], hasProfiles: boolean): Filter[] {
  return filters
    .filter((filter) => !isIdFilter(filter) && (!hasProfiles || isNegative(filter) || filter.value === ""))
    .slice(0, MAX_CHECKED_FILTERS);
}

/**
 * Checks each filter by itself against the labels of a service.
 *
 * @param service - an empty name stands for all services.
 * @returns no mistakes if the service has no profiles, because the filters are then not to blame.
 */
export async function findMistakes(
  service: string,
  filters: readonly Filter[],
  lookup: LabelLookup,
): Promise<FilterMistake[]> {
  if (filters.length === 0) return [];
  const scope: Filter[] = service ? [{ name: "service_name", operator: "=", value: service }] : [];
  const within = (...more: Filter[]): string => `{${formatFilters([...scope, ...more])}}`;
  const names = await lookup.names(within());
  if (names.length === 0) return [];
  const offered = names.filter((name) => isUserLabel(name) || (name === "service_name" && !service));
  const check = async (filter: Filter): Promise<FilterMistake[]> => {
    const { name, operator, value } = filter;
    if (!names.includes(name))
      return [{ filter, unknown: "name", known: ID_LABELS.includes(name) ? [] : offered }];
    // The empty value stands for a missing label, which no list of values has.
    if (value === "") return [];
    // Only the server can match a pattern as its queries do.
    const isPattern = operator.endsWith("~");
    const found = await lookup.values(within({ name, operator: isPattern ? "=~" : "=", value }), name);
    return found.length > 0 ? [] : [{ filter, unknown: "value", known: await lookup.values(within(), name) }];
  };
  return (await Promise.all(filters.map(check))).flat();
}

/**
 * Says what is wrong, as a clause without a capital or a full stop. Names are quoted.
 *
 * @param period - such as "in this time range".
 */
export function describeMistake({ filter, unknown }: FilterMistake, period: string): string {
  const { name, operator, value } = filter;
  const effect = isNegative(filter) && value !== "" ? ", so the filter excludes nothing" : "";
  if (unknown === "name")
    return ID_LABELS.includes(name)
      ? `${name} works only with = and a complete ID${effect}`
      : `there is no label ${quote(name)} ${period}${effect}`;
  const wanted = operator.endsWith("~") ? `that ${quote(value)} matches in full` : quote(value);
  return `the label ${quote(name)} has no value ${wanted} ${period}${effect}`;
}

/** Like {@link describeMistake}, followed by the names that the user may have meant. */
export function describeWithSuggestions(mistake: FilterMistake, period: string): string {
  return describeMistake(mistake, period) + suggest(mistake.filter[mistake.unknown], mistake.known);
}

/** Returns the filters to offer in place of a misspelled one, the nearest first. */
export function correctionsOf({ filter, unknown, known }: FilterMistake): Filter[] {
  return suggestionsFor(filter[unknown], known).names.map((each) =>
    unknown === "name"
      ? { ...filter, name: each }
      : { name: filter.name, operator: LITERAL_OPERATORS[filter.operator], value: each },
  );
}

function isNegative({ operator }: Filter): boolean {
  return operator.startsWith("!");
}
