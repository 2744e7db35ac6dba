import { profileType } from "@hearth/reports/text/profile-types";

import { filtersOf, findId, PROFILE_ID, withoutIds } from "./sample-ids.ts";
import { describeStackFilter, type StackFilter } from "./stack-filters.ts";

/** Identifies the profiles that a view shows. */
export interface Selection {
  readonly typeId: string;
  /** A label selector with braces, such as `{service_name="checkout",region="eu"}`. */
  readonly selector: string;
  readonly fromMs: number;
  readonly toMs: number;
  /** Only `AnalysisService` can apply this filter. */
  readonly filter?: StackFilter | undefined;
}

export interface SelectionFields {
  readonly profileTypeID: string;
  readonly labelSelector: string;
  readonly start: number;
  readonly end: number;
  readonly profileIdSelector?: readonly string[];
}

export interface AnalysisFields extends Omit<SelectionFields, "profileTypeID" | "profileIdSelector"> {
  readonly profileTypeId: string;
  readonly filter: StackFilter | undefined;
}

/**
 * Converts a selection to the fields of a querier.v1 request, whose range includes both ends. The
 * request ignores the filters on functions, spans and traces.
 */
export function selectionFields(selection: Selection): SelectionFields {
  const { typeId, selector, fromMs, toMs } = withoutIds(selection);
  const profile = findId(filtersOf(selection), [PROFILE_ID]);
  const ids = profile && { profileIdSelector: [profile.value] };
  return { profileTypeID: typeId, labelSelector: selector, start: fromMs, end: toMs - 1, ...ids };
}

/** Converts a selection to the fields of a hearth.v1 request. */
export function analysisFields({ typeId, selector, fromMs, toMs, filter }: Selection): AnalysisFields {
  return { profileTypeId: typeId, labelSelector: selector, start: fromMs, end: toMs, filter };
}

/** Describes a selection in full, with times in UTC, for the caption of an exported image. */
export function describeSelection({ typeId, selector, fromMs, toMs, filter }: Selection): string {
  const [from, to] = [fromMs, toMs].map((timeMs) =>
    new Date(timeMs).toISOString().slice(0, 16).replace("T", " "),
  );
  const stacks = filter ? `, ${describeStackFilter(filter)}` : "";
  return `${profileType(typeId).name} of ${selector}${stacks}, ${from} to ${to} UTC`;
}
