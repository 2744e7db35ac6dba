import type { BlockMeta as WireBlockMeta } from "@hearth/proto/hearth/block/v1";
import { invariant } from "@hearth/errors";
import { blockMetaFromWire, type BlockMeta } from "@hearth/block";

/*
 * Metadata of datasets is immutable, and a wide query names thousands of sections. Encoding and
 * decoding them for each query would cost more than summing a cached block. So a block is sent to a
 * thread once, with the datasets that a query names, and later queries send only its number.
 * Numbers are never reused.
 */

/** The blocks of a query in the form that is sent to a thread. */
export interface PackedBlocks {
  /** Numbers of all blocks, in the order of the request. */
  readonly numbers: Uint32Array;
  /**
   * Metadata of the blocks that the thread does not know yet. They are numbered from
   * `firstUnknown`.
   */
  readonly unknown: WireBlockMeta[];
  readonly firstUnknown: number;
  /** Whether the thread must forget all earlier blocks. */
  readonly forget: boolean;
}

/** Main thread's view of the blocks that one worker thread knows. */
export class BlockSender {
  readonly #limit: number;
  #next = 0;
  #knownDatasets = 0;
  /** Numbers by block and datasets. */
  #byName = new Map<string, number>();
  /**
   * The same numbers by message object, for a faster lookup: a metastore in this process returns
   * the same objects for every query.
   */
  #byIdentity = new WeakMap<WireBlockMeta, number>();

  /** @param limit - number of datasets after which the thread must forget them all. */
  constructor(limit: number) {
    this.#limit = limit;
  }

  pack(blocks: readonly WireBlockMeta[]): PackedBlocks {
    const forget = this.#knownDatasets > this.#limit;
    if (forget) this.reset();
    const firstUnknown = this.#next;
    const unknown: WireBlockMeta[] = [];
    const numbers = Uint32Array.from(blocks, (block) => {
      const known = this.#byIdentity.get(block);
      return known ?? this.#numberOf(block, unknown);
    });
    return { numbers, unknown, firstUnknown, forget };
  }

  /** Forgets which blocks the thread knows. Call this if packed blocks were not delivered. */
  reset(): void {
    this.#knownDatasets = 0;
    this.#byName = new Map();
    this.#byIdentity = new WeakMap();
  }

  #numberOf(block: WireBlockMeta, unknown: WireBlockMeta[]): number {
    const name = nameOf(block);
    let number = this.#byName.get(name);
    if (number === undefined) {
      number = this.#next++;
      this.#byName.set(name, number);
      this.#knownDatasets += block.datasets.length;
      unknown.push(block);
    }
    this.#byIdentity.set(block, number);
    return number;
  }
}

/** Worker thread's view of the blocks that the main thread has sent. */
export class BlockReceiver {
  readonly #known = new Map<number, () => BlockMeta>();

  /**
   * Returns the blocks of a query, each with the datasets that the query names. Equal numbers yield
   * the same objects.
   *
   * New blocks are remembered, even if their metadata is invalid, because the main thread will not
   * send them again.
   *
   * @throws {DataLossError} if the metadata of one of the blocks is invalid.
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
 * Returns a string that is equal for messages with the same datasets of the same block. Label sets
 * are ignored, since a leaf does not read them.
 */
function nameOf({ id, datasets }: WireBlockMeta): string {
  return `${id}/${datasets.map(({ offset }) => offset).join()}`;
}

/** Runs `compute` and returns a function that returns its result or throws its error. */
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
