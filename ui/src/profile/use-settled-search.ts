import { useLayoutEffect, useState } from "preact/hooks";

import { useAddress } from "../address/router.ts";
import { after } from "../browser/clock.ts";

/** Each search makes the server merge all profiles again, so wait for a pause in typing. */
const SEARCH_DELAY_MS = 150;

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
