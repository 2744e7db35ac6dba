import { ulidTimeMs } from "@hearth/runtime";
import { placeOf, type BlockPlace } from "../../block-index/block-place.ts";
import { DigestSum, ELEMENT, ElementHash } from "../../encoding/state-digest.ts";
import type { OrphanNotes, OrphansNoted } from "./orphan-notes.ts";

/** An unknown object that may be an orphan. All times are log times in Unix milliseconds. */
export interface Candidate extends BlockPlace {
  /** When a sweep first found the object. */
  readonly firstMs: number;
  /** When a sweep last found it. */
  readonly lastMs: number;
}

/** The part of a snapshot that belongs to the watch. */
export interface WatchCapture {
  readonly sinceMs: number | undefined;
  /** In the order in which they were first noted. */
  readonly candidates: readonly Candidate[];
}

/** The part of the index that the watch uses. */
export interface WatchedIndex {
  /** Whether a block is registered, was registered, or was given up as an orphan. */
  isKnown(id: string): boolean;
  /** Schedules the removal of an object. Its block can never be registered afterwards. */
  remove(place: BlockPlace): void;
}

/** Maximum number of candidates. Later sweeps add the rest. */
export const MAX_CANDIDATES = 10_000;

/**
 * Longest gap in log time that is considered normal. Workers poll all the time, and the leader logs
 * at least one poll per minute. After a longer gap the index may lack registrations: the metastore
 * was down, its files were restored from an older copy, or the new leader's clock differs.
 */
export const MAX_STEP_MS = 10 * 60_000;

/**
 * Unknown objects in the bucket, from the sweep that first finds them until they are old enough to
 * be removed. The grace period is long enough that no writer still tries to register the object:
 * its clients got an error or gave up long ago.
 *
 * The index is known to be complete only since the watch began. Earlier registrations may have been
 * lost, so older objects are kept. The time in an id comes from the writer's clock, which can be
 * ahead, so objects from the first grace period of the watch are kept as well.
 */
export class OrphanWatch {
  readonly #candidates = new Map<string, Candidate>();
  readonly #digest = new DigestSum();
  readonly #hash = new ElementHash();
  #sinceMs: number | undefined;

  /** Log time since which the index is known to be complete; undefined before the first sweep. */
  get sinceMs(): number | undefined {
    return this.#sinceMs;
  }

  get count(): number {
    return this.#candidates.size;
  }

  has(id: string): boolean {
    return this.#candidates.has(id);
  }

  /** In the order in which they were first noted. */
  all(): IterableIterator<Candidate> {
    return this.#candidates.values();
  }

  /** Applies the findings of a sweep. */
  note(notes: OrphanNotes, index: WatchedIndex, nowMs: number): OrphansNoted {
    this.#sinceMs ??= nowMs;
    const keptBeforeMs = notes.includesOld ? 0 : this.#sinceMs + notes.graceMs;
    const counts = { noted: 0, removed: 0, old: 0 };
    for (const object of notes.objects) {
      if (index.isKnown(object.id)) continue;
      if (ulidTimeMs(object.id) < keptBeforeMs) {
        counts.old++;
        continue;
      }
      const found = this.#candidates.get(object.id);
      if (!found) counts.noted += this.#begin(object, nowMs);
      else if (this.#isDue(found, object, notes)) {
        counts.removed++;
        this.forget(object.id);
        index.remove(placeOf(object));
      } else this.set({ ...found, lastMs: nowMs });
    }
    if (notes.isLast) this.#forgetUnseen(notes.sweepStartMs);
    return counts;
  }

  /**
   * Call this when the log time advances. After a gap longer than {@link MAX_STEP_MS} the watch
   * starts over.
   */
  step(fromMs: number, toMs: number): void {
    if (this.#sinceMs === undefined || toMs - fromMs <= MAX_STEP_MS) return;
    this.end();
    this.#sinceMs = toMs;
  }

  /** Stops watching. The next sweep starts over. */
  end(): void {
    this.#sinceMs = undefined;
    for (const id of this.#candidates.keys()) this.forget(id);
  }

  /** Removes a candidate. Does nothing for other blocks. */
  forget(id: string): void {
    const candidate = this.#candidates.get(id);
    if (!candidate) return;
    this.#candidates.delete(id);
    this.#digest.subtract(hashCandidate(this.#hash, candidate));
  }

  addToDigest(sum: DigestSum): void {
    if (this.#sinceMs === undefined) return;
    sum.add(this.#hash.begin(ELEMENT.orphanWatch).integer(this.#sinceMs).words(this.#digest).end());
  }

  capture(): WatchCapture {
    return { sinceMs: this.#sinceMs, candidates: [...this.#candidates.values()] };
  }

  restoreSince(sinceMs: number): void {
    this.#sinceMs = sinceMs;
  }

  /** Adds or replaces a candidate. */
  set(candidate: Candidate): void {
    const before = this.#candidates.get(candidate.id);
    if (before) this.#digest.subtract(hashCandidate(this.#hash, before));
    this.#candidates.set(candidate.id, candidate);
    this.#digest.add(hashCandidate(this.#hash, candidate));
  }

  /** @returns the number of added candidates. */
  #begin(object: BlockPlace, nowMs: number): number {
    if (this.#candidates.size >= MAX_CANDIDATES) return 0;
    this.set({ ...placeOf(object), firstMs: nowMs, lastMs: nowMs });
    return 1;
  }

  /**
   * Whether an object can be removed. Its age is measured at the start of the sweep, not when the
   * command is applied. This guarantees that the sweep has seen every dead letter that was written
   * within the grace period. If two objects share an id, they are removed one after the other.
   */
  #isDue(found: Candidate, object: BlockPlace, { graceMs, sweepStartMs }: OrphanNotes): boolean {
    const isSame = found.shard === object.shard && found.tenant === object.tenant;
    return isSame && sweepStartMs - found.firstMs >= graceMs;
  }

  #forgetUnseen(sweepStartMs: number): void {
    for (const { id, lastMs } of this.#candidates.values()) if (lastMs < sweepStartMs) this.forget(id);
  }
}

/** Hashes a candidate for the state digest. */
export function hashCandidate(hash: ElementHash, candidate: Candidate): ElementHash {
  const { id, tenant, shard, sizeBytes, firstMs, lastMs } = candidate;
  hash.begin(ELEMENT.orphanCandidate).text(id).text(tenant).integer(shard).integer(sizeBytes);
  return hash.integer(firstMs).integer(lastMs).end();
}
