import { searchNames } from "@hearth/labels/name-search";
import { searchAsText } from "@hearth/labels/search-terms";

/** Like `searchNames`, but it takes a pattern that is too complex as text. */
export function searchWithPatterns(names: readonly string[], search: string): boolean[] {
  try {
    return searchNames(names, search);
  } catch {
    // The graph stays usable. The list beside it runs the same search, and shows the error.
    return searchAsText(names, search);
  }
}
