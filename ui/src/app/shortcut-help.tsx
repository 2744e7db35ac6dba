import type { VNode } from "preact";
import { useState } from "preact/hooks";

import { useShortcut } from "../browser/shortcuts.ts";
import { Dialog } from "../controls/dialog.tsx";
import { IconButton } from "../controls/icon.tsx";

const SHORTCUTS = {
  Page: {
    "/": "Search",
    "[ ]": "Show an earlier or later time",
    t: "Show the flame graph, the functions or both",
    r: "Return to the whole flame graph",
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

export function ShortcutHelp(): VNode {
  const [isOpen, setOpen] = useState(false);
  useShortcut("?", () => setOpen(true));
  return (
    <>
      <IconButton
        class="button bare square hide-phone"
        icon="help"
        label="Keyboard shortcuts"
        onClick={() => setOpen(true)}
      />
      {isOpen && (
        <Dialog title="Keyboard shortcuts" onClose={() => setOpen(false)}>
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
        </Dialog>
      )}
    </>
  );
}
