/*
 * An orphan is a block's object in the bucket that was never registered in the index. A sweep is a
 * scan of the bucket for such objects.
 */
import type { NoteOrphansCommand } from "@hearth/proto/hearth/metastore/v1";
import { isUlid } from "@hearth/runtime";
import { type BlockRef, presumedKind, refOf } from "../block-index/block-ref.ts";
import { isTenant } from "../block-index/check-block.ts";
import { DigestSum, ELEMENT, ElementHash } from "../encoding/state-digest.ts";
import type { Now } from "../block-index/now.ts";
import type { ByteReader, ByteWriter } from "@hearth/columns";

/**
 * The unregistered objects that a sweep found in the bucket. The results of one sweep may be split
 * across several commands.
 */
export interface OrphanNotes {
  /** The objects that were found, as parsed from their keys. See {@link presumedKind}. */
  readonly objects: readonly BlockRef[];
  /** The time at which the sweep started, according to the timestamps in the replicated log. */
  readonly sweepStartMs: number;
  /** Whether this command completes the sweep. */
  readonly isLast: boolean;
  /**
   * The grace period, measured in log time (see `Now`). An object is removed only if it was first
   * seen at least this long before the current sweep started.
   */
  readonly graceMs: number;
}

/** Result of a `NoteOrphans` command. */
export interface OrphansNoted {
  /** The number of unregistered objects that were seen for the first time. */
  readonly noted: number;
  /** The number of objects that this command scheduled for removal. */
  readonly removed: number;
}

const MAX_SHARD = 0xffff_ffff;

/**
 * Decodes and validates a `NoteOrphans` command.
 *
 * @returns the decoded notes, or an error message if the command is invalid.
 */
export function orphanNotesFromWire(wire: NoteOrphansCommand): OrphanNotes | string {
  const objects: BlockRef[] = [];
  for (const { block: id, tenant, shard, sizeBytes: bytes } of wire.objects) {
    const sizeBytes = Number(bytes);
    const isValid =
      isUlid(id) &&
      (tenant === "" || isTenant(tenant)) &&
      shard >= 1 &&
      shard <= MAX_SHARD &&
      Number.isSafeInteger(sizeBytes);
    if (!isValid) return "an orphan's place is invalid";
    objects.push({ id, tenant, shard, kind: presumedKind(tenant), sizeBytes });
  }
  const { isLast } = wire;
  const sweepStartMs = Number(wire.sweepBeganMs);
  const graceMs = Number(wire.graceMs);
  const areTimes = [sweepStartMs, graceMs].every((ms) => Number.isSafeInteger(ms) && ms >= 0);
  return areTimes ? { objects, sweepStartMs, isLast, graceMs } : "a time of a sweep is invalid";
}

/** An unregistered object that may be removed as an orphan. Times are log times (see `Now`). */
export interface Candidate extends BlockRef {
  /** When a sweep first found the object. */
  readonly firstMs: number;
  /** When a sweep most recently found the object. */
  readonly lastMs: number;
}

/** The {@link OrphanWatch} state that is saved in a snapshot. */
export interface WatchCapture {
  readonly sinceMs: number | undefined;
  /** The orphan candidates, in the order in which they were first seen. */
  readonly candidates: readonly Candidate[];
}

/** The index operations that {@link OrphanWatch} needs. */
export interface WatchedIndex {
  /**
   * Returns whether the block is in the index or has a tombstone. Blocks that were discarded as
   * orphans also count as known.
   */
  isKnown(id: string): boolean;
  /** Schedules a block's object for removal. After this, the block can never be registered. */
  remove(ref: BlockRef): void;
}

/**
 * The maximum number of orphan candidates tracked at once. Any further objects are left for later
 * sweeps.
 */
export const MAX_CANDIDATES = 10_000;

/**
 * How far the wall clock may move against the log time between two commands. A larger step means
 * that the metastore was down, that its files were restored from an older copy, or that the clock
 * was set. The index may then be missing registrations, or the start of the watch may be wrong.
 */
export const MAX_STEP_MS = 10 * 60_000;

/**
 * Tracks unregistered objects in the bucket. When a sweep first finds such an object, a grace
 * period starts, after which the object can be removed. By then its writer is no longer trying to
 * register it, because the clients have long since received an error or given up.
 *
 * An object from before the start of this watch may have a registration that the index has lost, so
 * sweeps leave it out by default.
 */
export class OrphanWatch {
  readonly #candidates = new Map<string, Candidate>();
  readonly #digest = new DigestSum();
  readonly #hash = new ElementHash();
  #sinceMs: number | undefined;

  /**
   * The wall-clock time at which the watch began, or undefined before any command. The index is
   * known to contain every registration made since this time.
   */
  get sinceMs(): number | undefined {
    return this.#sinceMs;
  }

  get count(): number {
    return this.#candidates.size;
  }

  has(id: string): boolean {
    return this.#candidates.has(id);
  }

  /** Returns all candidates in the order in which they were first seen. */
  all(): IterableIterator<Candidate> {
    return this.#candidates.values();
  }

  /** Applies the findings of a sweep, which is a scan of the bucket for orphans. */
  note(notes: OrphanNotes, index: WatchedIndex, nowMs: number): OrphansNoted {
    const counts = { noted: 0, removed: 0 };
    for (const object of notes.objects) {
      if (index.isKnown(object.id)) continue;
      const found = this.#candidates.get(object.id);
      if (!found) counts.noted += this.#begin(object, nowMs);
      else if (this.#isDue(found, object, notes)) {
        counts.removed++;
        this.forget(object.id);
        index.remove(refOf(object));
      } else this.set({ ...found, lastMs: nowMs });
    }
    if (notes.isLast) this.#forgetUnseen(notes.sweepStartMs);
    return counts;
  }

  /** Starts the watch, or restarts it if the wall clock has jumped. Call this for every command. */
  step(from: Now, to: Now): void {
    const stepMs = to.wallMs - from.wallMs - (to.logMs - from.logMs);
    if (this.#sinceMs === undefined || Math.abs(stepMs) > MAX_STEP_MS) this.restart(to.wallMs);
  }

  /** Forgets all candidates, and starts the watch again. */
  restart(wallMs: number): void {
    this.#sinceMs = wallMs;
    for (const id of this.#candidates.keys()) this.forget(id);
  }

  /** Stops tracking the suspected orphan with the given ID, if there is one. */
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

  /**
   * Starts tracking an object as a possible orphan. Returns 1 if the object was added, or 0 if
   * there are already too many candidates.
   */
  #begin(object: BlockRef, nowMs: number): number {
    if (this.#candidates.size >= MAX_CANDIDATES) return 0;
    this.set({ ...refOf(object), firstMs: nowMs, lastMs: nowMs });
    return 1;
  }

  /**
   * Returns whether a candidate's grace period has ended, so that its object can be removed.
   *
   * The period must have ended before the sweep started, not merely before the command is applied.
   * This guarantees that the sweep saw every dead letter written during the grace period. (A dead
   * letter records a block that could not be registered, so that it can be registered later.)
   *
   * Returns false if `object` merely shares the candidate's ID, but belongs to a different tenant
   * or shard.
   */
  #isDue(found: Candidate, object: BlockRef, { graceMs, sweepStartMs }: OrphanNotes): boolean {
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

/** Encodes a candidate for a snapshot. The decoder throws `DataLossError` if data is truncated. */
export function encodeCandidate(candidate: Candidate, out: ByteWriter): void {
  out.string(candidate.id);
  out.string(candidate.tenant);
  out.integer(candidate.shard);
  out.integer(candidate.sizeBytes);
  out.integer(candidate.firstMs);
  out.integer(candidate.lastMs);
}

export function decodeCandidate(bytes: ByteReader): Candidate {
  const id = bytes.string();
  const tenant = bytes.string();
  const shard = bytes.integer();
  const sizeBytes = bytes.integer();
  const firstMs = bytes.integer();
  const lastMs = bytes.integer();
  return { id, tenant, shard, kind: presumedKind(tenant), sizeBytes, firstMs, lastMs };
}
