import type { VNode } from "preact";

import { linkWith } from "../address/router.ts";
import { hoveredSeries } from "../chart/time-chart.tsx";
import type { FunctionSeries } from "./history.ts";

/** Names the top functions on the chart. Each name selects its function. */
export function FunctionLegend({ series }: { readonly series: readonly FunctionSeries[] }): VNode {
  return (
    <ul class="function-legend" aria-label="Top functions" onClick={() => hoveredSeries.set("")}>
      {series.map(({ name, functionName, color }) => (
        <li
          key={color}
          onPointerEnter={() => hoveredSeries.set(name)}
          onPointerLeave={() => hoveredSeries.set("")}
        >
          <i class="swatch" style={{ background: color }} />
          {functionName ? (
            <a class="cut" title={functionName} href={linkWith({ fn: functionName, focus: "", line: "" })}>
              {name}
            </a>
          ) : (
            name
          )}
        </li>
      ))}
    </ul>
  );
}
