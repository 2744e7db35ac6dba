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
  /** The numbers of the blocks whose metadata the worker thread must first discard. */
  readonly forgotten: readonly number[];
  /** The memory of all metadata that the thread holds afterwards. */
  readonly knownBytes: number;
}

interface SentBlock {
  readonly number: number;
  readonly sizeBytes: number;
  /** The number of further sweeps that the block survives if no query uses it. */
  sweepsLeft: number;
  isForgotten: boolean;
}

/** The number of calls of `sweep` that unused metadata survives. Segments are soon merged away. */
const IDLE_SWEEPS = { segment: 4, block: 6 };

/** Runs on the main thread, and tracks which block metadata one worker thread has been sent. */
export class BlockSender {
  #next = 0;
  #knownBytes = 0;
  #forgotten: number[] = [];
  /** The blocks that have been sent, keyed by their ID and their dataset offsets. */
  readonly #byName = new Map<string, SentBlock>();
  /**
   * A fast path for `#byName`, keyed by object identity. It helps when the metastore runs in the
   * same process, because the metastore then returns the same objects for every query.
   */
  readonly #byIdentity = new WeakMap<WireBlockMeta, SentBlock>();

  /**
   * Packs the blocks of a query.
   *
   * @param budgetBytes - the memory for the thread's metadata. If earlier queries have exceeded it,
   *   the thread is told to discard their metadata.
   */
  pack(blocks: readonly WireBlockMeta[], budgetBytes: number): PackedBlocks {
    if (this.#knownBytes > budgetBytes) this.#forget(() => true);
    const firstUnknown = this.#next;
    const unknown: WireBlockMeta[] = [];
    const numbers = Uint32Array.from(blocks, (block) => {
      const known = this.#byIdentity.get(block);
      const sent = known && !known.isForgotten ? known : this.#sentAs(block, unknown);
      // Level 0 is a segment: a block that has not been compacted yet.
      sent.sweepsLeft = block.level === 0 ? IDLE_SWEEPS.segment : IDLE_SWEEPS.block;
      return sent.number;
    });
    const forgotten = this.#forgotten.splice(0);
    return { numbers, unknown, firstUnknown, forgotten, knownBytes: this.#knownBytes };
  }

  /** Forgets the blocks that have not been used for long. The next `pack` tells the thread. */
  sweep(): void {
    this.#forget((sent) => --sent.sweepsLeft < 0);
  }

  /** Call this if `packed` never reached the worker thread, so that its metadata is sent again. */
  rollBack(packed: PackedBlocks): void {
    this.#forgotten = [...packed.forgotten];
    this.#forget(({ number }) => number >= packed.firstUnknown);
  }

  #forget(shouldForget: (sent: SentBlock) => boolean): void {
    for (const [name, sent] of this.#byName) {
      if (!shouldForget(sent)) continue;
      sent.isForgotten = true;
      this.#byName.delete(name);
      this.#knownBytes -= sent.sizeBytes;
      this.#forgotten.push(sent.number);
    }
  }

  #sentAs(block: WireBlockMeta, unknown: WireBlockMeta[]): SentBlock {
    const name = nameOf(block);
    let sent = this.#byName.get(name);
    if (!sent) {
      const sizeBytes = blockMetaMemoryBytes(block) + 2 * name.length;
      this.#byName.set(name, (sent = { number: this.#next++, sizeBytes, sweepsLeft: 0, isForgotten: false }));
      this.#knownBytes += sizeBytes;
      unknown.push(block);
    }
    this.#byIdentity.set(block, sent);
    return sent;
  }
}

/** Runs on a worker thread and caches the block metadata received from the main thread. */
export class BlockReceiver {
  readonly #known = new Map<number, () => BlockMeta>();
  #sizeBytes = 0;

  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  /**
   * Resolves a query's block numbers to block metadata. Each block lists only the datasets that the
   * query reads, and a given number always resolves to the same object.
   *
   * New blocks are cached even if their metadata is invalid, because the main thread will not send
   * them again.
   *
   * @throws {DataLossError} if any of the blocks has invalid metadata.
   */
  unpack({ numbers, unknown, firstUnknown, forgotten, knownBytes }: PackedBlocks): BlockMeta[] {
    for (const number of forgotten) this.#known.delete(number);
    this.#sizeBytes = knownBytes;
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
 * because they are not needed to execute a leaf (one backend's share of a query).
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
