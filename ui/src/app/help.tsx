import type { Origin } from "@hearth/analysis";
import type { VNode } from "preact";

import { ORIGIN_NAMES, OriginSwatch } from "../flame/origin-swatch.tsx";

const SHORTCUTS = {
  Page: {
    "/": "Search",
    "[ ]": "Show an earlier or later time",
    t: "Show the flame graph, the functions or both",
    r: "Return to the whole flame graph",
    e: "Explain the queries behind the page",
    "?": "Show this list",
  },
  "Flame graph": {
    "← → ↑ ↓": "Move between frames",
    Enter: "Zoom in on the frame",
    Esc: "Zoom out",
    s: "Show callers above it and callees below",
    c: "Copy the function name",
  },
  Chart: {
    "← →": "Move through time",
    "Shift ← →": "Select a window",
    Enter: "Apply the window",
    Esc: "Clear the window",
  },
};

export function Help(): VNode {
  return (
    <>
      {Object.entries(SHORTCUTS).map(([group, shortcuts]) => (
        <section key={group}>
          <h3>{group}</h3>
          <dl class="shortcuts">
            {Object.entries(shortcuts).map(([keys, action]) => (
              <div key={keys}>
                <dt>{action}</dt>
                <dd>
                  {keys.split(" ").map((key) => (
                    <kbd key={key}>{key}</kbd>
                  ))}
                </dd>
              </div>
            ))}
          </dl>
        </section>
      ))}
      <section>
        <h3>Colors of frames</h3>
        {(Object.keys(ORIGIN_NAMES) as Origin[]).map((origin) => (
          <p key={origin}>
            <OriginSwatch origin={origin} /> {ORIGIN_NAMES[origin]}
          </p>
        ))}
        <p>
          In a comparison, <b class="more">orange</b> is more in B, and <b class="less">blue</b> is less.
        </p>
      </section>
    </>
  );
}
