import {
  type BlockLocation,
  ObjectNotFoundError,
  type ObjectStore,
  blockObjectKey,
} from "@hearth/object-store";
import { mapAhead } from "@hearth/runtime";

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
