import { OTHER_NAME } from "@hearth/analysis";
import { useMemo } from "preact/hooks";

import { useQuery } from "../api/use-query.ts";
import type { FrameTree } from "./frame-tree.ts";

/** Returns a test for the name indexes that match a search, or undefined until there is one. */
export function useSearchTest(
  { names }: FrameTree,
  search: string,
): ((nameIndex: number) => boolean) | undefined {
  // The engine for regular expressions is nearly as large as the rest of the page.
  const engine = useQuery(search ? ["search engine"] : undefined, () => import("./search-engine.ts")).data;
  return useMemo(() => {
    const matches = engine?.findNames(names, search);
    return matches && ((nameIndex: number) => nameIndex > OTHER_NAME && matches[nameIndex]!);
  }, [names, search, engine]);
}
