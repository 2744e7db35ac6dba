import type { VNode } from "preact";

import { setParams, useAddress } from "../address/router.ts";

/** Tells whether to show the frames in which threads wait for work. They are hidden by default. */
export function useShowsIdle(): boolean {
  return useAddress().get("idle") === "show";
}

/** @param note - says how much idle time is hidden by default. */
export function IdleNote({ note }: { readonly note: string }): VNode {
  const showsIdle = useShowsIdle();
  return (
    <p class="idle-note list-caption quiet">
      {!showsIdle && note}{" "}
      <button
        class="link"
        onClick={() => setParams({ idle: showsIdle ? "" : "show", focus: "" }, { replace: true })}
      >
        {showsIdle ? "Set idle frames aside" : "Show idle frames"}
      </button>
    </p>
  );
}
