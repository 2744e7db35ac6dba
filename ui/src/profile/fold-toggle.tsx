import type { VNode } from "preact";

import { setParams, useAddress } from "../address/router.ts";

/** Tells whether the flame graph folds the frames of frameworks, which it does by default. */
export function useIsFolded(): boolean {
  return useAddress().get("frames") !== "all";
}

export function FoldToggle(): VNode {
  const isFolded = useIsFolded();
  return (
    <button
      class="button fold-toggle"
      title={isFolded ? "Show each frame of frameworks and libraries" : "Bring your code to the top"}
      onClick={() => setParams({ frames: isFolded ? "all" : "" }, { replace: true })}
    >
      {isFolded ? "Unfold" : "Fold"} frameworks
    </button>
  );
}
