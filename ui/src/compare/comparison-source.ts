import type { Comparison } from "@hearth/findings";

import { analysis } from "../api/client.ts";
import type { Source } from "../profile/source.ts";
import type { Selection } from "../selection/selection.ts";

/** @param isAgainstPeers - scales A to as many instances as B has. */
export function comparisonSource(a: Selection, b: Selection, isAgainstPeers = false): Source<Comparison> {
  const key = { profileTypeId: a.typeId, a: fieldsOf(a), b: fieldsOf(b), filter: b.filter, isAgainstPeers };
  return {
    key,
    selection: b,
    load: (options, signal) => analysis("compareProfiles", { ...key, options }, signal),
  };
}

function fieldsOf({ selector, fromMs, toMs }: Selection) {
  return { labelSelector: selector, start: fromMs, end: toMs };
}
