import { finish, mix } from "@hearth/symbols";

import { UNKNOWN } from "./pprof-profile.ts";

/** A column of 64-bit IDs in 32-bit halves. `high` is undefined if all IDs fit in 32 bits. */
export interface IdColumn {
  readonly low: Uint32Array;
  readonly high: Uint32Array | undefined;
}

/**
 * Replaces each ID in `references` with the index of the table entry that has this ID.
 *
 * @param ids - the ID of each table entry. Entry 0 is an empty placeholder with ID 0. If several
 *   entries have the same ID, the last entry wins.
 * @param references - the IDs to look up. The results overwrite `references.low`. ID 0 stays 0, and
 *   a nonexistent ID becomes `UNKNOWN`.
 */
export function resolveIds(ids: IdColumn, references: IdColumn): void {
  const count = ids.low.length;
  if (isSequence(ids)) return resolveSequence(count, references);
  const maxId = ids.high === undefined ? maximum(ids.low) : Infinity;
  // Use an array indexed by ID, unless it would be much larger than the table.
  if (maxId < 1024 + 8 * count) return resolveDense(ids.low, maxId, references);
  resolveHashed(ids, references);
}

/** Returns whether each entry's ID equals its index, which is the case in nearly every profile. */
function isSequence({ low, high }: IdColumn): boolean {
  if (high !== undefined) return false;
  for (let index = 1; index < low.length; index++) {
    if (low[index] !== index) return false;
  }
  return true;
}

function resolveSequence(count: number, { low, high }: IdColumn): void {
  for (let index = 0; index < low.length; index++) {
    if (low[index]! >= count) low[index] = UNKNOWN;
  }
  if (high === undefined) return;
  for (let index = 0; index < low.length; index++) {
    if (high[index] !== 0) low[index] = UNKNOWN;
  }
}

function resolveDense(ids: Uint32Array, maxId: number, { low, high }: IdColumn): void {
  const numbers = new Uint32Array(maxId + 1).fill(UNKNOWN);
  for (let entry = 1; entry < ids.length; entry++) numbers[ids[entry]!] = entry;
  numbers[0] = 0;
  for (let index = 0; index < low.length; index++) {
    const isLarge = low[index]! > maxId || (high !== undefined && high[index] !== 0);
    low[index] = isLarge ? UNKNOWN : numbers[low[index]!]!;
  }
}

function maximum(items: Uint32Array): number {
  let max = 0;
  for (const item of items) max = Math.max(max, item);
  return max;
}

/**
 * Resolves arbitrary IDs through a hash table with linear probing. Each slot holds an entry index,
 * or 0 if the slot is free.
 */
function resolveHashed(ids: IdColumn, references: IdColumn): void {
  const slots = freeSlots(ids);
  for (let entry = 1; entry < ids.low.length; entry++) {
    const slot = findSlot(slots, ids, ids.low[entry]!, ids.high?.[entry] ?? 0);
    slots[slot] = entry;
  }
  const { low, high } = references;
  for (let index = 0; index < low.length; index++) {
    const lowId = low[index]!;
    const highId = high?.[index] ?? 0;
    if (lowId === 0 && highId === 0) continue;
    const entry = slots[findSlot(slots, ids, lowId, highId)]!;
    low[index] = entry === 0 ? UNKNOWN : entry;
  }
}

/** Allocates an empty hash table with at least twice as many slots as there are IDs. */
function freeSlots({ low }: IdColumn): Uint32Array {
  return new Uint32Array(2 ** (33 - Math.clz32(low.length)));
}

/** Returns the slot that holds the given ID, or the free slot where the ID should be inserted. */
function findSlot(slots: Uint32Array, ids: IdColumn, low: number, high: number): number {
  const mask = slots.length - 1;
  let slot = finish(mix(mix(0, low), high)) & mask;
  for (;;) {
    const entry = slots[slot]!;
    if (entry === 0 || (ids.low[entry] === low && (ids.high?.[entry] ?? 0) === high)) return slot;
    slot = (slot + 1) & mask;
  }
}

/** Returns whether any entry has a zero ID, not counting the placeholder at index 0. */
export function hasZeroId({ low, high }: IdColumn): boolean {
  for (let entry = low.indexOf(0, 1); entry > 0; entry = low.indexOf(0, entry + 1)) {
    if (high === undefined || high[entry] === 0) return true;
  }
  return false;
}

/**
 * Returns the first nonzero ID that occurs more than once, or `undefined` if there is none.
 * References to such an ID are ambiguous.
 */
export function repeatedId(ids: IdColumn): bigint | undefined {
  if (isSequence(ids)) return undefined;
  const slots = freeSlots(ids);
  for (let entry = 1; entry < ids.low.length; entry++) {
    const low = ids.low[entry]!;
    const high = ids.high?.[entry] ?? 0;
    if (low === 0 && high === 0) continue;
    const slot = findSlot(slots, ids, low, high);
    if (slots[slot] !== 0) return (BigInt(high) << 32n) | BigInt(low);
    slots[slot] = entry;
  }
  return undefined;
}
