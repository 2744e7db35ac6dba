import type { LabelLookup } from "@hearth/reports/text/filter-mistakes";
import type { TimeRange } from "@hearth/reports/text/time-range";

import { querier } from "./client.ts";

/** Lists the labels of the profiles in `[fromMs, toMs)`. */
export function labelLookup({ fromMs, toMs }: TimeRange, signal: AbortSignal): LabelLookup {
  const scopeOf = (selector: string) => ({ matchers: [selector], start: fromMs, end: toMs - 1 });
  return {
    names: async (selector) => (await querier("labelNames", scopeOf(selector), signal)).names ?? [],
    values: async (selector, name) =>
      (await querier("labelValues", { ...scopeOf(selector), name }, signal)).names ?? [],
  };
}
