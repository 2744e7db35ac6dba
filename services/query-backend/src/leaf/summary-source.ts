import { nodeCountOf, type Summary, type SummaryHead, type SummedType } from "@hearth/block";
import type { DatasetSource } from "./dataset-source.ts";

/** The stored summary of one profile type, in a dataset or in a run of datasets. */
export interface SummarySource {
  /** Identifies the summary in caches. */
  readonly key: string;
  readonly nodeCount: number;
  readonly rowCount: number;
  readonly hasUnnamedFrames: boolean;
  /** Reads the fewest first pages that have `minNodes` nodes, or else all pages. */
  read(minNodes: number, signal: AbortSignal): Promise<Summary>;
}

/** Returns the summary of `type` that is stored in `source`. */
export function summarySource(
  source: DatasetSource,
  { frames, hasUnnamedFrames }: SummaryHead,
  type: SummedType,
): SummarySource {
  return {
    key: `${source.blockId}/${source.meta.offset}/summary/${type.profileType}`,
    nodeCount: nodeCountOf(type.pages),
    rowCount: type.rowCount,
    hasUnnamedFrames,
    read(minNodes, signal) {
      const pages = type.pages.filter((_, i) => i === 0 || nodeCountOf(type.pages.slice(0, i)) < minNodes);
      return source.summary(type, [frames, ...pages], signal);
    },
  };
}
