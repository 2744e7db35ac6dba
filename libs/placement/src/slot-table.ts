/** A segment writer found by service discovery. */
export interface Writer {
  /**
   * The writer's ID, such as `segment-writer-10`. Writers are sorted by the ID's numeric suffix.
   */
  readonly id: string;
  readonly address: string;
}

/**
 * A mapping from slots to segment writers. Each shard corresponds to one slot, and the slot's owner
 * is the shard's preferred writer.
 */
export interface SlotTable {
  readonly writers: readonly Writer[];
  readonly slotCount: number;
  /** Returns the writer that owns a slot, where `0 <= slot < slotCount`. */
  writerOf(slot: number): Writer;
}

/**
 * Assigns slots to writers in such a way that only a few slots change owner when a writer is added.
 * Writers are sorted by the number at the end of their ID, and then by the full ID, so a newly
 * added replica comes last. The slots are then shuffled with a fixed seed. In this shuffle, each
 * new slot displaces at most one existing slot.
 *
 * @param slotsPerWriter - how many slots each writer owns. Each slot is a shard with its own open
 *   segment.
 */
export function slotTable(writers: readonly Writer[], slotsPerWriter = 1): SlotTable {
  const sorted = [...new Map(writers.map((writer) => [writer.id, writer])).values()].sort(compareWriters);
  const owners = sorted.flatMap((writer) => Array<Writer>(slotsPerWriter).fill(writer));
  const permutation = shuffledIndexes(owners.length);
  const bySlot = Array.from(permutation, (index) => owners[index]!);
  return { writers: sorted, slotCount: bySlot.length, writerOf: (slot) => bySlot[slot]! };
}

/**
 * Orders writers by the number in their IDs, so that `segment-writer-2` sorts before
 * `segment-writer-10`. IDs without a number come first, sorted as strings.
 */
function compareWriters(a: Writer, b: Writer): number {
  return ordinal(a.id) - ordinal(b.id) || (a.id < b.id ? -1 : 1);
}

function ordinal(id: string): number {
  const digits = /(?<![0-9])([0-9]+)$/.exec(id)?.[1];
  return digits === undefined ? -1 : Number(digits);
}

/**
 * Returns a permutation of `[0, count)`, using an inside-out Fisher-Yates shuffle with a fixed
 * seed. Increasing `count` by one changes at most one of the existing elements.
 */
function shuffledIndexes(count: number): Uint32Array {
  const permutation = new Uint32Array(count);
  let state = SHUFFLE_SEED;
  for (let index = 0; index < count; index++) {
    state = BigInt.asUintN(64, state * 6364136223846793005n + 1442695040888963407n);
    const other = Number((state >> 33n) % BigInt(index + 1));
    permutation[index] = permutation[other]!;
    permutation[other] = index;
  }
  return permutation;
}

/**
 * This seed must never change, because a different seed would reshuffle all shards among the
 * writers.
 */
const SHUFFLE_SEED = 0x9e3779b97f4a7c15n;
