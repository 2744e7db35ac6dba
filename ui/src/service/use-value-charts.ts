import type { LabelTotals } from "@hearth/analysis";
import { anyOf, formatFilters } from "@hearth/reports/text/filters";
import type { RefObject } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";

import { pendingLoads, useQuery, type Query } from "../api/use-query.ts";
import { useStore } from "../browser/store.ts";
import { fetchValueLevels, type ChartRequest } from "../chart/fetch-chart.ts";
import type { NamedLevels } from "../chart/series.ts";
import { filtersOf } from "../selection/sample-ids.ts";
import { useNow } from "../time/use-time-range.ts";
import type { Service } from "./use-service.ts";

/** The flame graph waits for these queries, so the small charts must not compete with them. */
const GRAPH_QUERIES = new Set(["analysis", "peak"]);

/**
 * Loads the levels of a label's values over the page's range. Each label costs a query, so it is
 * sent only after `element` has come into view.
 */
export function useValueCharts(
  { rangeTotals }: Service,
  label: LabelTotals,
  element: RefObject<HTMLElement | null>,
): Query<readonly NamedLevels[]> {
  const nowMs = useNow();
  const wasSeen = useWasSeen(element);
  const isGraphLoading = useStore(pendingLoads).some(({ name }) => GRAPH_QUERIES.has(name));
  const request = useRef<Omit<ChartRequest, "nowMs">>(undefined);
  const totals = rangeTotals.data;
  if (wasSeen && !isGraphLoading && !rangeTotals.isLoading && totals?.usage) {
    const { selection, labels, usage, ratesFromMs = 0 } = totals;
    const whole = labels.find(({ name }) => name === label.name) ?? label;
    // If a label has hundreds of values, the server might otherwise chart ones that are not listed.
    const listed = anyOf(
      label.name,
      label.values.map(({ value }) => value),
    );
    const filters = [...filtersOf(selection), ...(whole.valueCount > whole.values.length ? [listed] : [])];
    request.current = {
      selection: { ...selection, selector: `{${formatFilters(filters)}}` },
      splitBy: label.name,
      intervalMs: usage.intervalMs,
      ratesFromMs,
    };
  }
  return useQuery(
    request.current && ["value charts", request.current],
    (signal) => fetchValueLevels({ ...request.current!, nowMs }, signal),
    { isBackground: true },
  );
}

function useWasSeen(element: RefObject<HTMLElement | null>): boolean {
  const [wasSeen, setSeen] = useState(false);
  useLayoutEffect(() => {
    const observer = new IntersectionObserver((entries) => {
      if (entries.some(({ isIntersecting }) => isIntersecting)) setSeen(true);
    });
    observer.observe(element.current!);
    return () => observer.disconnect();
  }, [element]);
  return wasSeen;
}
