import { OTHER_NAME } from "@hearth/analysis";
import { patternTerms, searchAsText } from "@hearth/labels/search-terms";
import { useMemo } from "preact/hooks";

import { useQuery } from "../api/use-query.ts";
import type { FrameTree } from "./frame-tree.ts";

/** Returns a test for the name indexes that match a search, or undefined without a search. */
export function useSearchTest(
  { names }: FrameTree,
  search: string,
): ((nameIndex: number) => boolean) | undefined {
  // The engine for regular expressions is as large as the rest of the page, and seldom needed.
  const needsEngine = patternTerms(search).length > 0;
  const engine = useQuery(needsEngine ? ["search engine"] : undefined, () => import("./search-engine.ts"));
  const searchIn = engine.data?.searchWithPatterns ?? searchAsText;
  return useMemo(() => {
    if (search === "") return undefined;
    const matches = searchIn(names, search);
    return (nameIndex: number) => nameIndex > OTHER_NAME && matches[nameIndex]!;
  }, [names, search, searchIn]);
}
