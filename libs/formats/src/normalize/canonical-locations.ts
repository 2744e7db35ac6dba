import type { Memory } from "@hearth/columns";
import type { PprofProfile } from "../pprof/pprof-profile.ts";
import { finish, mix } from "@hearth/symbols";

/** The flag that marks a mapping as symbolized. */
export const HAS_FUNCTIONS = 1;

/** The result of deduplicating a profile's locations. */
export interface CanonicalLocations {
  /** For each location, the index of the first location that is equal to it. */
  readonly first: Uint32Array;
  /** One flag per location, set to 1 if the location's address should be dropped. */
  readonly dropsAddress: Uint8Array;
}

/**
 * Finds the duplicates among a profile's locations.
 *
 * If a location has a function and its mapping is marked as symbolized, we neither compare nor
 * store its address. Every call site has its own address, so a few hundred lines of code would
 * otherwise produce thousands of distinct locations. Locations without a function always keep their
 * address, even in a symbolized mapping, because nothing else tells them apart.
 */
export function canonicalLocations(profile: PprofProfile, memory: Memory): CanonicalLocations {
  const dropsAddress = addressesToDrop(profile, memory);
  return { first: firstEquals(profile, dropsAddress, memory), dropsAddress };
}

/**
 * Computes `CanonicalLocations.first` with a hash table that is at most half full.
 *
 * Nothing but a return may follow this loop. V8 optimizes the loop during its first run, and a
 * later statement that had not run by then would cause a deoptimization on every call.
 */
function firstEquals(profile: PprofProfile, dropsAddress: Uint8Array, memory: Memory): Uint32Array {
  const { locations } = profile;
  const first = memory.uint32(locations.count);
  const slots = memory.uint32(2 ** (33 - Math.clz32(locations.count)));
  const mask = slots.length - 1;
  for (let index = 1; index < locations.count; index++) {
    let slot = hashOf(profile, dropsAddress, index) & mask;
    for (;;) {
      const other = slots[slot]!;
      if (other === 0) {
        slots[slot] = index;
        first[index] = index;
        break;
      }
      if (areEqual(profile, dropsAddress, other, index)) {
        first[index] = other;
        break;
      }
      slot = (slot + 1) & mask;
    }
  }
  return first;
}

function addressesToDrop({ locations, mappings }: PprofProfile, memory: Memory): Uint8Array {
  const dropsAddress = memory.uint8(locations.count);
  for (let index = 1; index < locations.count; index++) {
    const hasLines = locations.firstLine[index] !== locations.firstLine[index + 1];
    if (hasLines) dropsAddress[index] = mappings.flags[locations.mapping[index]!]! & HAS_FUNCTIONS;
  }
  return dropsAddress;
}

function hashOf({ locations, lines }: PprofProfile, dropsAddress: Uint8Array, index: number): number {
  let hash = mix(0, locations.mapping[index]!);
  if (dropsAddress[index] !== 1) {
    hash = mix(hash, locations.addressLow[index]!);
    if (locations.addressHigh !== undefined) hash = mix(hash, locations.addressHigh[index]!);
  }
  const end = locations.firstLine[index + 1]!;
  for (let line = locations.firstLine[index]!; line < end; line++) {
    hash = mix(mix(hash, lines.functionIndex[line]!), lines.line[line]!);
  }
  return finish(hash);
}

function areEqual(
  { locations, lines }: PprofProfile,
  dropsAddress: Uint8Array,
  a: number,
  b: number,
): boolean {
  if (dropsAddress[a] !== dropsAddress[b]) return false;
  if (locations.mapping[a] !== locations.mapping[b] || locations.isFolded[a] !== locations.isFolded[b])
    return false;
  if (dropsAddress[a] !== 1) {
    if (locations.addressLow[a] !== locations.addressLow[b]) return false;
    if (locations.addressHigh !== undefined && locations.addressHigh[a] !== locations.addressHigh[b])
      return false;
  }
  const startA = locations.firstLine[a]!;
  const startB = locations.firstLine[b]!;
  const count = locations.firstLine[a + 1]! - startA;
  if (count !== locations.firstLine[b + 1]! - startB) return false;
  for (let i = 0; i < count; i++) {
    if (lines.functionIndex[startA + i] !== lines.functionIndex[startB + i]) return false;
    if (lines.line[startA + i] !== lines.line[startB + i]) return false;
  }
  return true;
}
