import { searchNames } from "@hearth/labels/name-search";

/** Like `searchNames`, but a pattern that is too complex matches nothing. */
export function findNames(names: readonly string[], search: string): boolean[] {
  try {
    return searchNames(names, search);
  } catch {
    // The graph stays usable. The list runs the same search, and shows the error.
    return names.map(() => false);
  }
}
