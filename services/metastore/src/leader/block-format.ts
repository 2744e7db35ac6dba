import { SAFE_FORMAT_VERSION } from "@hearth/block";
import { STATE_VERSION } from "../state/command-codec.ts";

/** What the processes that look at blocks are known to support. */
export interface FormatSupport {
  /** The command version that all metastore nodes have confirmed. */
  readonly commandVersion: number;
  /** The newest format that all other readers support, or undefined if it is not known. */
  readonly readers: number | undefined;
}

/**
 * Returns the newest block format that segment writers and compaction workers may use. While the
 * readers are not known, the result is 0, and segment writers keep the format that they have.
 */
export function writableBlockFormat(
  { maxBlockFormat }: { readonly maxBlockFormat: number },
  { commandVersion, readers }: FormatSupport,
): number {
  if (maxBlockFormat === SAFE_FORMAT_VERSION || commandVersion < STATE_VERSION) return SAFE_FORMAT_VERSION;
  return Math.min(maxBlockFormat, readers ?? 0);
}
