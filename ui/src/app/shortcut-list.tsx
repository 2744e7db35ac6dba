import type { VNode } from "preact";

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
    s: "Show callers and callees",
    c: "Copy the function name",
  },
  Chart: {
    "← →": "Move through time",
    "Shift ← →": "Select a window",
    Enter: "Apply the window",
    Esc: "Clear the window",
  },
};

export function ShortcutList(): VNode {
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
    </>
  );
}
