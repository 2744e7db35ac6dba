import { profileType } from "@hearth/reports/text/profile-types";
import type { TimeRange } from "@hearth/reports/text/time-range";
import type { VNode } from "preact";

import { setParams } from "../address/router.ts";
import { useQuery } from "../api/use-query.ts";
import { fetchChart } from "../chart/fetch-chart.ts";
import { TimeChart } from "../chart/time-chart.tsx";
import { useNow, useTimeRange } from "../time/use-time-range.ts";
import type { Side } from "./use-sides.ts";

/** The usual time between profiles. This chart only serves to pick a time, so a guess will do. */
const INTERVAL_MS = 15_000;

/** Charts one of the two compared selections. Dragging over the chart changes its time range. */
export function SideChart({ side }: { readonly side: Side }): VNode {
  const { key, name, problem, selection } = side;
  const nowMs = useNow();
  const charted = { ...selection, ...chartedRange(selection, useTimeRange()) };
  const { data } = useQuery(problem ? undefined : ["side chart", charted], async (signal) => ({
    chart: await fetchChart(
      { selection: charted, splitBy: "", intervalMs: INTERVAL_MS, ratesFromMs: 0, nowMs },
      signal,
    ),
    type: profileType(charted.typeId),
  }));
  const choose = (window: TimeRange | undefined): void =>
    window && setParams({ [`${key}from`]: window.fromMs, [`${key}to`]: window.toMs });
  return (
    <div class="side-chart" title={`Drag to choose the time of ${name}`}>
      {data && <TimeChart {...data} markers={[]} window={selection} onSelect={choose} />}
    </div>
  );
}

/**
 * Returns the page's range, so that the chart stays still while the user drags. To reach a side
 * outside of it, the range is shifted by multiples of its length.
 */
function chartedRange(side: TimeRange, page: TimeRange): TimeRange {
  const lengthMs = page.toMs - page.fromMs;
  if (side.toMs - side.fromMs >= lengthMs) return { fromMs: side.fromMs, toMs: side.toMs };
  const shiftMs = lengthMs * Math.floor(((side.fromMs + side.toMs) / 2 - page.fromMs) / lengthMs);
  return { fromMs: page.fromMs + shiftMs, toMs: page.toMs + shiftMs };
}
