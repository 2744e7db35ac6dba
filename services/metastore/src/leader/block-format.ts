import { BLOCK_FORMATS } from "@hearth/block";
import type { VersionRange } from "@hearth/errors";

/** The last heartbeat of a compaction worker or a query frontend. */
export interface BlockReader {
  readonly process: { readonly components: readonly string[] };
  readonly isStopping: boolean;
  /** The newest format that the process and its query backends can read. */
  readonly blockFormat: number;
}

/** The other processes that read blocks, as far as this node knows them. */
export interface BlockReaders {
  /** Includes processes whose recent heartbeats are missing, because they may only be cut off. */
  readonly heard: readonly BlockReader[];
  /** Whether the node has run for long enough to have heard from every process. */
  readonly isComplete: boolean;
}

/**
 * Returns the newest block format that segment writers and compaction workers may use. While some
 * readers may be unknown, the result is 0, and segment writers keep the format that they have.
 *
 * @param support.areNodesCurrent - whether all metastore nodes have confirmed that they run
 *   this build's version of the replicated state machine (`STATE_VERSION`).
 * @param support.readers - undefined if this process is the whole installation.
 */
export function writableBlockFormat(
  { areNodesCurrent, readers }: { areNodesCurrent: boolean; readers: BlockReaders | undefined },
  { oldest, newest }: VersionRange = BLOCK_FORMATS,
): number {
  if (!areNodesCurrent) return oldest;
  if (!readers) return newest;
  const running = readers.heard.filter(({ isStopping }) => !isStopping);
  const common = Math.min(newest, ...running.map(({ blockFormat }) => blockFormat));
  if (common <= oldest) return oldest;
  // Only a query frontend's heartbeat tells which formats the query backends can read.
  const hasFrontend = running.some(({ process }) => process.components.includes("query-frontend"));
  return hasFrontend && readers.isComplete ? common : 0;
}
