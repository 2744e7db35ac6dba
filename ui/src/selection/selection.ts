import { profileType } from "../format/profile-types.ts";
import { equals, formatFilters, type Filter } from "./filters.ts";

/** Identifies the profiles that a view shows. */
export interface Selection {
  readonly typeId: string;
  /** A label selector with braces, such as `{service_name="checkout",region="eu"}`. */
  readonly selector: string;
  readonly fromMs: number;
  readonly toMs: number;
}

export interface SelectionFields {
  readonly profileTypeID: string;
  readonly labelSelector: string;
  readonly start: number;
  readonly end: number;
}

export function selectorOf(service: string, filters: readonly Filter[] = []): string {
  return `{${formatFilters([equals("service_name", service), ...filters])}}`;
}

/** Converts a selection to the fields of a querier.v1 request, whose range includes both ends. */
export function selectionFields({ typeId, selector, fromMs, toMs }: Selection): SelectionFields {
  return { profileTypeID: typeId, labelSelector: selector, start: fromMs, end: toMs - 1 };
}

/** Describes a selection in full, with times in UTC, for the caption of an exported image. */
export function describeSelection({ typeId, selector, fromMs, toMs }: Selection): string {
  const [from, to] = [fromMs, toMs].map((timeMs) =>
    new Date(timeMs).toISOString().slice(0, 16).replace("T", " "),
  );
  return `${profileType(typeId).name} of ${selector}, ${from} to ${to} UTC`;
}
