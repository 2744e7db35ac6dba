import type { VNode } from "preact";

import { setParams, useAddress } from "../address/router.ts";

/** Tells whether the flame graph folds chains of calls, which it does by default. */
export function useIsFolded(): boolean {
  return useAddress().get("frames") !== "all";
}

export function FoldToggle(): VNode {
  const isFolded = useIsFolded();
  return (
    <button
      class="button fold-toggle"
      title={isFolded ? "Give each frame its own row" : "Draw calls that only pass their cost on as one row"}
      onClick={() => setParams({ frames: isFolded ? "all" : "" }, { replace: true })}
    >
      {isFolded ? "Unfold" : "Fold"} chains
    </button>
  );
}
