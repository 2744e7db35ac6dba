import { Code, DomainError, isRetryable } from "@hearth/errors";
import { type RetryPolicy, retry, type Clock, type Random, mapAhead } from "@hearth/runtime";
import {
  BLOCKS_PREFIX,
  SEGMENTS_PREFIX,
  type ObjectStore,
  type BlockLocation,
  ObjectNotFoundError,
  blockObjectKey,
} from "@hearth/object-store";

/**
 * The retry policy for calls to the bucket or the metastore. Calls are retried for about two
 * minutes, which is long enough to ride out a restart.
 */
export const OUTAGE_RETRIES: RetryPolicy = {
  attempts: 120,
  minBackoffMs: 100,
  maxBackoffMs: 2_000,
  isRetryable: isRetryableOrTimeout,
};

/**
 * The retry policy for reading a single object. It gives up quickly so that one unreadable object
 * does not hold up the rest.
 */
export const OBJECT_RETRIES: RetryPolicy = { ...OUTAGE_RETRIES, attempts: 5 };

export interface ListedObject {
  readonly key: string;
  readonly sizeBytes: number;
}

type Listed = ListedObject & { readonly modifiedUnixMs: number };

/**
 * Lists every object under the block prefix and then under the segment prefix, including objects
 * with unrecognized keys. If the listing fails, it resumes from the last key that was returned.
 *
 * @throws {UnavailableError} if the listing still fails after all the retries that {@link
 *   OUTAGE_RETRIES} allows.
 */
export async function* listBlockObjects(
  deps: { readonly objectStore: Pick<ObjectStore, "list">; readonly clock: Clock; readonly random: Random },
  signal: AbortSignal,
): AsyncGenerator<Listed, void, undefined> {
  for (const prefix of [BLOCKS_PREFIX, SEGMENTS_PREFIX]) yield* listAll(deps, prefix, signal);
}

const CONCURRENT_LOOKUPS = 16;

export async function objectExists(
  objectStore: Pick<ObjectStore, "head">,
  key: string,
  signal: AbortSignal,
): Promise<boolean> {
  try {
    await objectStore.head(key, signal);
    return true;
  } catch (error) {
    if (error instanceof ObjectNotFoundError) return false;
    throw error;
  }
}

/** Returns the blocks whose objects are not in the bucket. */
export async function missingBlocks<Block extends BlockLocation>(
  objectStore: Pick<ObjectStore, "head">,
  blocks: readonly Block[],
  signal: AbortSignal,
): Promise<Block[]> {
  const ifMissing = async (block: Block): Promise<Block[]> =>
    (await objectExists(objectStore, blockObjectKey(block), signal)) ? [] : [block];
  return (await Array.fromAsync(mapAhead(blocks, CONCURRENT_LOOKUPS, ifMissing))).flat();
}

/**
 * Returns whether a failed call should be retried. Timeouts are safe to retry as well, because the
 * policies in this file are only used for idempotent calls.
 */
function isRetryableOrTimeout(error: unknown): boolean {
  return isRetryable(error) || (error instanceof DomainError && error.code === Code.DeadlineExceeded);
}

async function* listAll(
  deps: Parameters<typeof listBlockObjects>[0],
  prefix: string,
  signal: AbortSignal,
): AsyncGenerator<Listed, void, undefined> {
  let lastKey: string | undefined;
  const open = () => objectsOf(deps.objectStore, { prefix, startAfter: lastKey }, signal);
  let objects = open();
  for (;;) {
    const step = async (attempt: number) => {
      if (attempt > 0) objects = open();
      return objects.next();
    };
    const next = await retry(step, OUTAGE_RETRIES, deps, signal);
    if (next.done === true) return;
    lastKey = next.value.key;
    yield next.value;
  }
}

async function* objectsOf(
  objectStore: Pick<ObjectStore, "list">,
  { prefix, startAfter }: { prefix: string; startAfter: string | undefined },
  signal: AbortSignal,
): AsyncGenerator<Listed, void, undefined> {
  const options = startAfter === undefined ? {} : { startAfter };
  for await (const entry of objectStore.list(prefix, options, signal)) {
    if (entry.type === "object") yield entry;
  }
}
