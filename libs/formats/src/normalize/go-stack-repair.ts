import type { Memory } from "@hearth/columns";
import { knownSampleType } from "@hearth/labels/known-types";
import { finish, mix, SlotTable } from "@hearth/symbols";
import type { WorkingProfile } from "./working-profile.ts";

/**
 * Repairs stacks that the Go runtime has truncated. The runtime keeps only the frames nearest the
 * leaf (32 in memory profiles and 64 in CPU profiles), so deep stacks lose their roots.
 *
 * To recover the lost frames, we take the outermost 16 frames of a truncated stack and look for the
 * same sequence in another stack. If the other stack has additional callers above that sequence, we
 * assume that those callers are the missing frames.
 *
 * Stacks with the same outermost frames form a group, and each group is matched against all other
 * groups. The group that supplies the missing frames may itself be truncated, so we repeat the
 * process until no further callers are found.
 */

/** The number of consecutive frames that two stacks must share to be considered a match. */
const WINDOW = 16;
/** The maximum number of missing frames that can be recovered from a single match. */
const MAX_SHIFT = 8;
const MIN_DEPTH = WINDOW + MAX_SHIFT;
/**
 * A truncated stack is repaired by repeatedly extending it with frames from a matching stack. This
 * is the maximum number of extensions per stack.
 */
const MAX_HOPS = 56;

/** A group of samples whose stacks share the first `MIN_DEPTH` frames, counting from the root. */
interface Group {
  readonly samples: number[];
  /**
   * The end offset, in `stackLocations`, of the stack of the group's first sample. Stacks are
   * stored leaf first, so the outermost frames come just before this offset.
   */
  readonly end: number;
}

/**
 * A group of samples that can supply the frames missing from a truncated stack. The group's stacks
 * contain the truncated stack's outermost `WINDOW` frames, followed by `shift` more frames toward
 * the root.
 */
interface Source {
  readonly group: Group;
  readonly shift: number;
}

/**
 * Repairs a profile's stacks if its sample types and stack depths suggest that the Go runtime
 * truncated them.
 *
 * @returns the number of repaired stacks.
 */
export function repairGoStacks(profile: WorkingProfile): number {
  if (!mayBeTruncated(profile)) return 0;
  const groups = groupByRoot(profile);
  const sources = findSources(groups, profile);
  const tails = new Map<number, readonly number[]>();
  for (const group of groups) {
    const tail = missingTail(group, sources, profile.stackLocations);
    if (tail.length === 0) continue;
    for (const sample of group.samples) tails.set(sample, tail);
  }
  if (tails.size > 0) profile.extendStacks(tails);
  return tails.size;
}

function mayBeTruncated(profile: WorkingProfile): boolean {
  const { stackStart, stackEnd } = profile;
  const types = profile.pprof.sampleTypes.map(({ type }) => profile.text(type));
  let deepest = 0;
  for (let sample = 0; sample < stackEnd.length; sample++) {
    deepest = Math.max(deepest, stackEnd[sample]! - stackStart[sample]!);
  }
  const isHeap = types.some((type) => knownSampleType(type)?.profileName === "memory");
  return (isHeap && deepest >= 28 && deepest <= 32) || (types.includes("cpu") && deepest >= 60);
}

function groupByRoot({ stackLocations, stackStart, stackEnd, memory }: WorkingProfile): Group[] {
  const groups = new FrameTable<Group>(stackLocations, MIN_DEPTH, memory);
  for (let sample = 0; sample < stackEnd.length; sample++) {
    const end = stackEnd[sample]!;
    if (end - stackStart[sample]! < MIN_DEPTH) continue;
    (groups.values[groups.add(end - MIN_DEPTH)] ??= { samples: [], end }).samples.push(sample);
  }
  return groups.values.sort((a, b) => compareRoots(a, b, stackLocations));
}

/**
 * Orders groups by their outermost frames. When two groups could supply the missing frames equally
 * well, this order breaks the tie, so the result does not depend on the order of the samples. To
 * pick the same group as Pyroscope does, we compare location numbers starting from the least
 * significant byte.
 */
function compareRoots(a: Group, b: Group, locations: Uint32Array): number {
  for (let fromRoot = MIN_DEPTH; fromRoot > 0; fromRoot--) {
    const difference =
      reverseBytes(locations[a.end - fromRoot]!) - reverseBytes(locations[b.end - fromRoot]!);
    if (difference !== 0) return difference;
  }
  return 0;
}

function reverseBytes(word: number): number {
  const swapped = (word << 24) | ((word & 0xff00) << 8) | ((word >>> 8) & 0xff00) | (word >>> 24);
  return swapped >>> 0;
}

/**
 * Builds a table that is keyed by windows of `WINDOW` consecutive frames. Each window maps to the
 * group whose stacks continue furthest from that window toward the root, since that group can
 * supply the most missing frames.
 */
function findSources(
  groups: readonly Group[],
  { stackLocations, memory }: WorkingProfile,
): FrameTable<Source> {
  const sources = new FrameTable<Source>(stackLocations, WINDOW, memory);
  for (const group of groups) {
    for (let shift = 1; shift <= MAX_SHIFT; shift++) {
      const id = sources.add(windowStart(group, shift));
      if (shift > (sources.values[id]?.shift ?? 0)) sources.values[id] = { group, shift };
    }
  }
  return sources;
}

/**
 * Returns the frames that are missing from a group's stacks, ordered from the truncation point to
 * the root. We collect them by following a chain of groups whose stacks overlap. If the chain forms
 * a cycle, the program is recursive and we cannot tell the true depth, so no frames are returned.
 */
function missingTail(group: Group, sources: FrameTable<Source>, locations: Uint32Array): readonly number[] {
  const tail: number[] = [];
  const seen = new Set([group]);
  for (let current = group; seen.size <= MAX_HOPS; seen.add(current)) {
    const source = sources.get(windowStart(current, 0));
    if (source === undefined || source.group === current) return tail;
    if (seen.has(source.group)) return [];
    tail.push(...locations.subarray(source.group.end - source.shift, source.group.end));
    current = source.group;
  }
  return tail;
}

/**
 * Returns where a window of the group's stack starts, as an offset into `stackLocations`. The
 * window is `WINDOW` frames long and ends `shift` frames short of the root.
 */
function windowStart({ end }: Group, shift: number): number {
  return end - WINDOW - shift;
}

/**
 * A hash map whose keys are sequences of `length` consecutive locations. Callers specify a key by
 * its start offset in the `locations` array.
 */
class FrameTable<T> {
  readonly values: T[] = [];
  readonly #locations: Uint32Array;
  readonly #length: number;
  readonly #slots: SlotTable;
  /** The offset in `#locations` at which each key starts, in the same order as `values`. */
  readonly #starts: number[] = [];

  constructor(locations: Uint32Array, length: number, memory: Memory) {
    this.#slots = new SlotTable(256, memory);
    this.#locations = locations;
    this.#length = length;
  }

  get(start: number): T | undefined {
    return this.values[this.#find(start, this.#hash(start))];
  }

  /**
   * Adds the frame sequence that begins at offset `start`, unless it is known. Returns its index in
   * `values`, where the caller must store a value for a new sequence.
   */
  add(start: number): number {
    const hash = this.#hash(start);
    const known = this.#find(start, hash);
    if (known >= 0) return known;
    this.#starts.push(start);
    return this.#slots.add(hash);
  }

  #find(start: number, hash: number): number {
    let id = this.#slots.firstWith(hash);
    while (id >= 0 && !this.#equal(this.#starts[id]!, start)) id = this.#slots.nextWith(hash);
    return id;
  }

  #hash(start: number): number {
    let hash = 0;
    for (let i = start; i < start + this.#length; i++) hash = mix(hash, this.#locations[i]!);
    return finish(hash);
  }

  #equal(a: number, b: number): boolean {
    for (let i = 0; i < this.#length; i++)
      if (this.#locations[a + i] !== this.#locations[b + i]) return false;
    return true;
  }
}
