import type { VNode } from "preact";

import { linkTo, setParams, useAddress } from "../address/router.ts";
import { useConfig } from "../api/config.ts";
import { shortVersion } from "../changes/events.ts";
import { TimeChart } from "../chart/time-chart.tsx";
import { Icon } from "../controls/icon.tsx";
import { Pane } from "../controls/pane.tsx";
import { formatDuration, formatRange } from "../format/times.ts";
import { fixedRange, rangeProblem, type TimeRange } from "../time/time-range.ts";
import { setTimeRange, useNow } from "../time/use-time-range.ts";
import type { ServiceProps } from "./use-service.ts";
import { formatWindow } from "./window.ts";

export function ChartPane({ service }: ServiceProps): VNode {
  const { window, chart, changes } = service;
  const totals = service.selectionTotals.data;
  const nowMs = useNow();
  const markers = (changes.data?.releases ?? []).map(({ timeMs, version }) => ({
    timeMs,
    label: `${shortVersion(version)} arrives`,
  }));
  return (
    <section class="chart-pane" aria-label="Chart">
      <div class="chart-head">
        {totals && (
          <strong>{totals.usage ? totals.type.formatLevel(totals.usage.level) : "No profiles"}</strong>
        )}
        <span class="quiet">
          {totals?.usage &&
            (totals.type.isGauge ? "per instance, on average" : "for all instances, on average")}
          {window && ` from ${formatRange(window, nowMs)}`}
        </span>
        <div>
          {window ? (
            <WindowActions window={window} />
          ) : (
            <span class="quiet hide-phone">Drag across the chart to select a window</span>
          )}
        </div>
      </div>
      <Pane class="chart-box" query={chart}>
        {(data) => (
          <TimeChart chart={data} type={data.type} markers={markers} window={window} onSelect={setWindow} />
        )}
      </Pane>
    </section>
  );
}

function WindowActions({ window }: { readonly window: TimeRange }): VNode {
  const { get } = useAddress();
  const { fromMs, toMs } = window;
  const previous = { fromMs: 2 * fromMs - toMs, toMs: fromMs };
  const canCompare = !rangeProblem(fixedRange(previous), useNow(), useConfig());
  const sides = { a: get("q"), b: get("q"), afrom: previous.fromMs, ato: fromMs, bfrom: fromMs, bto: toMs };
  return (
    <>
      <button class="button" onClick={() => setTimeRange(fixedRange(window))}>
        Zoom in
      </button>
      {canCompare && (
        <a class="button" href={linkTo("compare", { service: get("service"), type: get("type"), ...sides })}>
          Compare with the previous {formatDuration(toMs - fromMs)}
        </a>
      )}
      <button class="button bare" aria-label="Clear the window" onClick={() => setWindow(undefined)}>
        <Icon name="close" />
        <span class="hide-phone">Clear</span>
      </button>
    </>
  );
}

function setWindow(window: TimeRange | undefined): void {
  setParams({ window: formatWindow(window) });
}
