import { fetchBlockMeta, type BlockMeta } from "@hearth/block";
import { ObjectNotFoundError, type ObjectStore } from "@hearth/object-store";
import { retry, throwIfAborted, type Clock, type Random } from "@hearth/runtime";
import { MAX_COMMAND_BYTES } from "../state/command-codec.ts";
import { parseBlockKey, metaRejection, readRejection, type ObjectRejection } from "./classify-object.ts";
import type { ListedObject } from "./list-blocks.ts";
import { OBJECT_RETRIES } from "./retry-policy.ts";

/**
 * The maximum size of a block's metadata. The metadata must fit in a single Raft command, with room
 * left for the command's other fields.
 */
const MAX_META_BYTES = MAX_COMMAND_BYTES - 64 * 1024;

/** Reads of metadata are small, so a pass over the whole bucket is bound by their latency. */
export const CONCURRENT_META_READS = 64;

export interface ReadBlock {
  readonly type: "read";
  readonly key: string;
  readonly meta: BlockMeta;
  readonly metaSizeBytes: number;
}

export type ReadOutcome =
  | ReadBlock
  /** The object was removed after it was listed. */
  | { readonly type: "gone" }
  | { readonly type: "rejected"; readonly rejection: ObjectRejection };

/**
 * Reads and validates the block metadata stored in an object.
 *
 * @throws the abort reason if `signal` is aborted. All other failures are reported in the return
 *   value.
 */
export async function readBlock(
  deps: {
    readonly objectStore: Pick<ObjectStore, "getRange">;
    readonly clock: Clock;
    readonly random: Random;
  },
  { key, sizeBytes }: ListedObject,
  signal: AbortSignal,
): Promise<ReadOutcome> {
  const keyParts = parseBlockKey(key);
  if (!keyParts) return rejected({ key, kind: "foreign", reason: "it is not the key of a block" });
  const reader = {
    read: (offset: number, length: number) => deps.objectStore.getRange(key, { offset, length }, signal),
  };
  const object = { id: key, sizeBytes, maxMetaBytes: MAX_META_BYTES };
  try {
    const fetch = () => fetchBlockMeta(reader, object, signal);
    const { meta, metaSizeBytes } = await retry(fetch, OBJECT_RETRIES, deps, signal);
    const rejection = metaRejection({ keyParts, sizeBytes }, meta);
    if (rejection) return rejected({ key, ...rejection });
    return { type: "read", key, meta, metaSizeBytes };
  } catch (error) {
    throwIfAborted(signal);
    if (error instanceof ObjectNotFoundError) return { type: "gone" };
    return rejected({ key, ...readRejection(error) });
  }
}

function rejected(rejection: ObjectRejection): ReadOutcome {
  return { type: "rejected", rejection };
}
