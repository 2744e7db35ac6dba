/*
 * The Node.js SDK reports CPU time inside its `wall` profiles. Hearth stores these samples under
 * the name `process_cpu`, while Pyroscope keeps them under `wall`. Dashboards ask for either name,
 * so a query may select such a series by its former name. There is still only one series, so no
 * query counts it twice.
 */
import type { Matcher } from "./matcher.ts";

/** The label in which a renamed series keeps its former name. */
export const REPLACED_NAME_LABEL = "__name_replaced__";
export const FORMER_CPU_NAME = "wall";
export const STORED_CPU_NAME = "process_cpu";

/** Returns the value that a label of a renamed series had before the series was renamed. */
export function formerValue(name: string, value: string): string {
  if (name === "__name__") return value === STORED_CPU_NAME ? FORMER_CPU_NAME : value;
  const isRenamedType = name === "__profile_type__" && value.startsWith(`${STORED_CPU_NAME}:cpu:`);
  return isRenamedType ? FORMER_CPU_NAME + value.slice(STORED_CPU_NAME.length) : value;
}

/** A matcher. Without an `operator`, it never asks for a former name. */
export type NameMatcher = Pick<Matcher, "name" | "matches"> & Partial<Pick<Matcher, "operator">>;

/**
 * Tells whether the matchers ask for the former name of a series, and not for its stored name.
 * Negative matchers never do. Otherwise, both `__name__="process_cpu"` and its opposite would
 * select the same series.
 *
 * @param profileType - the stored profile type of a series that may have been renamed.
 */
export function selectsFormerName(matchers: readonly NameMatcher[], profileType: string): boolean {
  if (formerValue("__profile_type__", profileType) === profileType) return false;
  return matchers.some((matcher) => {
    const { name, operator } = matcher;
    if (!operator?.startsWith("=") || (name !== "__name__" && name !== "__profile_type__")) return false;
    const stored = name === "__name__" ? STORED_CPU_NAME : profileType;
    return !matcher.matches(stored) && matcher.matches(formerValue(name, stored));
  });
}
