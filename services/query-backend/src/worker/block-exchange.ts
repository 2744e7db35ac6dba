import type { BlockMeta as WireBlockMeta } from "@hearth/proto/hearth/block/v1";
import { invariant } from "@hearth/errors";
import { blockMetaFromWire, blockMetaMemoryBytes, type BlockMeta } from "@hearth/block";

/*
 * A wide query refers to thousands of sections, and sending their metadata to a worker thread would
 * take longer than summing a cached block. Since the metadata never changes, we send it only once
 * per block and thread, and later queries refer to it by a number that is never reused.
 */

/** A query's block list in the compact form that is sent to a worker thread. */
export interface PackedBlocks {
  /** The number that `BlockSender` assigned to each block, in request order. */
  readonly numbers: Uint32Array;
  /**
   * The metadata of the blocks that have not been sent to this thread before. These blocks are
   * numbered consecutively, starting at `firstUnknown`.
   */
  readonly unknown: WireBlockMeta[];
  readonly firstUnknown: number;
  /** Whether the worker thread must first discard all block metadata that it received earlier. */
  readonly forget: boolean;
}

/**
 * Runs on the main thread and tracks which block metadata has already been sent to a particular
 * worker thread.
 */
export class BlockSender {
  readonly #budgetBytes: number;
  #next = 0;
  #knownBytes = 0;
  /**
   * The numbers assigned to the blocks that have been sent to the worker thread. Each key consists
   * of a block's ID and its dataset offsets.
   */
  #byName = new Map<string, number>();
  /**
   * A fast path for `#byName`, keyed by object identity. It helps when the metastore runs in the
   * same process, because the metastore then returns the same objects for every query.
   */
  #byIdentity = new WeakMap<WireBlockMeta, number>();

  /**
   * Creates a sender for one worker thread.
   *
   * @param budgetBytes - the memory for the thread's metadata cache. Once it is exceeded, the
   *   thread is told to clear that cache.
   */
  constructor(budgetBytes: number) {
    this.#budgetBytes = budgetBytes;
  }

  pack(blocks: readonly WireBlockMeta[]): PackedBlocks {
    const forget = this.#knownBytes > this.#budgetBytes;
    if (forget) this.reset();
    const firstUnknown = this.#next;
    const unknown: WireBlockMeta[] = [];
    const numbers = Uint32Array.from(blocks, (block) => {
      const known = this.#byIdentity.get(block);
      return known ?? this.#numberOf(block, unknown);
    });
    return { numbers, unknown, firstUnknown, forget };
  }

  /**
   * Clears the record of sent blocks, so that their metadata will be sent again. Call this if the
   * result of {@link pack} never reached the worker thread.
   */
  reset(): void {
    this.#knownBytes = 0;
    this.#byName = new Map();
    this.#byIdentity = new WeakMap();
  }

  #numberOf(block: WireBlockMeta, unknown: WireBlockMeta[]): number {
    const name = nameOf(block);
    let number = this.#byName.get(name);
    if (number === undefined) {
      number = this.#next++;
      this.#byName.set(name, number);
      this.#knownBytes += blockMetaMemoryBytes(block) + 2 * name.length;
      unknown.push(block);
    }
    this.#byIdentity.set(block, number);
    return number;
  }
}

/** Runs on a worker thread and caches the block metadata received from the main thread. */
export class BlockReceiver {
  readonly #known = new Map<number, () => BlockMeta>();

  /**
   * Resolves a query's block numbers to block metadata. Each block lists only the datasets that the
   * query reads, and a given number always resolves to the same object.
   *
   * New blocks are cached even if their metadata is invalid, because the main thread will not send
   * them again.
   *
   * @throws {DataLossError} if any of the blocks has invalid metadata.
   */
  unpack({ numbers, unknown, firstUnknown, forget }: PackedBlocks): BlockMeta[] {
    if (forget) this.#known.clear();
    for (const [index, block] of unknown.entries()) {
      this.#known.set(
        firstUnknown + index,
        attempt(() => blockMetaFromWire(block)),
      );
    }
    return Array.from(numbers, (number) => {
      const block = this.#known.get(number);
      invariant(block, "the main thread refers only to blocks that it has sent");
      return block();
    });
  }
}

/**
 * Returns a key that identifies a block and its selected datasets. The key ignores label sets,
 * because they are not needed to execute a leaf.
 */
function nameOf({ id, datasets }: WireBlockMeta): string {
  return `${id}/${datasets.map(({ offset }) => offset).join()}`;
}

/**
 * Runs `compute` immediately and captures the outcome. Calling the returned function yields the
 * result or rethrows the error.
 */
function attempt<T>(compute: () => T): () => T {
  try {
    const value = compute();
    return () => value;
  } catch (error) {
    return () => {
      throw error;
    };
  }
}
