import type { Comparison } from "@hearth/findings";

import { analysis } from "../api/client.ts";
import { analysisFields, type Selection } from "../selection/selection.ts";
import type { Source } from "./source.ts";

export function serverSource(selection: Selection): Source {
  const key = analysisFields(selection);
  return {
    key,
    selection,
    load: (options, signal) => analysis("analyzeProfile", { ...key, options }, signal),
  };
}

export function comparisonSource(a: Selection, b: Selection): Source<Comparison> {
  const key = { profileTypeId: a.typeId, a: fieldsOf(a), b: fieldsOf(b), filter: b.filter };
  return {
    key,
    selection: b,
    load: (options, signal) => analysis("compareProfiles", { ...key, options }, signal),
  };
}

function fieldsOf({ selector, fromMs, toMs }: Selection) {
  return { labelSelector: selector, start: fromMs, end: toMs };
}
