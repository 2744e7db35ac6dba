import type { VNode } from "preact";
import { useLayoutEffect, useState } from "preact/hooks";

import { setParams, useAddress } from "../address/router.ts";
import { after } from "../browser/clock.ts";

/** Each search makes the server merge all profiles again, so wait for a pause in typing. */
const SEARCH_DELAY_MS = 150;

export interface ChoiceButtonsProps {
  readonly parameter: string;
  readonly value: string;
  /** The label for each value of the parameter. */
  readonly labels: Readonly<Record<string, string>>;
  /** The tooltips, by value. */
  readonly titles?: Readonly<Record<string, string>>;
}

/** Buttons that each set a URL parameter to one value, without adding to the history. */
export function ChoiceButtons({ parameter, value, labels, titles }: ChoiceButtonsProps): VNode[] {
  return Object.entries(labels).map(([choice, label]) => (
    <button
      key={choice}
      title={titles?.[choice]}
      aria-pressed={choice === value}
      onClick={() => setParams({ [parameter]: choice }, { replace: true })}
    >
      {label}
    </button>
  ));
}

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

export function useSearchText(): string {
  return useAddress().get("find").trim();
}

/** Returns the search text as it was at the last pause in typing. */
export function useDebouncedSearch(): { readonly search: string; readonly isTyping: boolean } {
  const typed = useSearchText();
  const [search, setSearch] = useState(typed);
  useLayoutEffect(() => (typed ? after(SEARCH_DELAY_MS, () => setSearch(typed)) : setSearch("")), [typed]);
  return { search, isTyping: typed !== search };
}
