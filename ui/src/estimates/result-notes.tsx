import type { VNode } from "preact";
import { useState } from "preact/hooks";

import { useAddress, wantsExact } from "../address/router.ts";
import { visibleCalls } from "../api/use-query.ts";
import { useShortcut } from "../browser/shortcuts.ts";
import { useStore } from "../browser/store.ts";
import { onDemand } from "../controls/on-demand.tsx";

const EstimateBar = onDemand(async () => (await import("./estimate-bar.tsx")).EstimateBar);
const Explanation = onDemand(async () => (await import("./estimate-bar.tsx")).Explanation);

/** Shows the margin of error of the results on the screen, and their query plans on request. */
export function ResultNotes(): VNode {
  const calls = useStore(visibleCalls).flat();
  const hasBar = wantsExact(useAddress()) || calls.some(({ estimate }) => estimate);
  const [isExplaining, setExplaining] = useState(false);
  useShortcut("e", () => setExplaining(true));
  return (
    <div>
      {hasBar && <EstimateBar calls={calls} onExplain={() => setExplaining(true)} />}
      {isExplaining && <Explanation calls={calls} onClose={() => setExplaining(false)} />}
    </div>
  );
}
