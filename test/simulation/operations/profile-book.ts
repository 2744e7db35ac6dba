import type { DataDeletion } from "@hearth/block/deletions";
import type { BlockKind } from "@hearth/block";
import type { BlockObject } from "../blocks.ts";
import { Violation } from "../../../libs/raft-node/test/simulation/violation.ts";
import type { World } from "../world.ts";
import { isCovered, timeOfRow } from "../rows.ts";

/** The periods that the operator means. 0 turns a rule off. */
export interface Periods {
  readonly retentionMs: number;
  readonly sumAfterMs: number;
}

export interface Arrival {
  readonly tenant: string;
  readonly row: number;
  /** The true time of the acknowledgement. */
  readonly arrivedMs: number;
  /** Whether the writer left a dead letter instead of registering the segment. */
  readonly hasLetter: boolean;
}

interface Entry extends Arrival {
  /** Whether a wrong clock gave the profile its time. */
  readonly isMisdated: boolean;
  /** `either` if a deletion may or may not apply, for example because its record was lost. */
  fate: "kept" | "deleting" | "deleted" | "either";
}

/** Knows what must become of each acknowledged profile. It uses only the true time. */
export class ProfileBook {
  readonly #world: World;
  readonly #periods: Periods;
  readonly #deletions: (DataDeletion & { readonly isMisdated: boolean })[] = [];
  #entries: Entry[] = [];
  /** Counts the profiles and deletions that were added. */
  version = 0;

  constructor(world: World, periods: Periods) {
    this.#world = world;
    this.#periods = periods;
  }

  acknowledged(
    arrival: Arrival,
    { isMisdated, isLate, hadWrongClock }: Record<"isMisdated" | "isLate" | "hadWrongClock", boolean>,
  ): void {
    const { tenant, row } = arrival;
    this.version++;
    // The true time of a misdated deletion is known only up to the time that the server has slept
    // or was off. Late profiles and those with dead letters can be from that time.
    const mayBeDeleted = this.#deletions.some(
      (deletion) =>
        deletion.tenant === tenant &&
        (isMisdated ||
          (isLate && deletion.isMisdated) ||
          (arrival.hasLetter && hadWrongClock) ||
          isCovered(row, deletion)),
    );
    this.#entries.push({ ...arrival, isMisdated, fate: mayBeDeleted ? "either" : "kept" });
  }

  /**
   * @param deletion - its end is the true time of the request.
   * @param aheadMs - the error of the server's clock.
   */
  deleted(deletion: DataDeletion, aheadMs: number): void {
    this.version++;
    this.#deletions.push({ ...deletion, isMisdated: aheadMs > 0 });
    for (const entry of this.#entries) {
      // With a clock that is behind, the range reaches only the profiles that the index still has.
      if (aheadMs < 0 && entry.fate === "either") continue;
      if (entry.tenant === deletion.tenant && isCovered(entry.row, { ...deletion, endMs: Infinity }))
        entry.fate = entry.isMisdated ? "either" : "deleted";
    }
  }

  /** Notes that a deletion has been requested, but is not acknowledged yet. */
  deleting(deletion: DataDeletion): void {
    this.version++;
    for (const entry of this.#entries)
      if (entry.tenant === deletion.tenant && entry.fate === "kept" && isCovered(entry.row, deletion))
        entry.fate = "deleting";
  }

  /** Notes that the deletions so far may have been lost. */
  forgetDeletions(): void {
    for (const entry of this.#entries) if (entry.fate === "deleted") entry.fate = "either";
  }

  /** Forgets the profiles that a copy of the bucket does not have. */
  keepOnly(blocks: readonly BlockObject[]): void {
    const stored = this.#kinds(blocks);
    this.#entries = this.#entries.filter(({ row }) => stored.has(row));
  }

  /** Checks that no profile has left the bucket, or was summed, before its time (rule P13). */
  checkStored(blocks: readonly BlockObject[], trueMs: number): void {
    const stored = this.#kinds(blocks);
    for (const entry of this.#entries) {
      if (!this.#isOwed(entry, trueMs)) continue;
      const kinds = stored.get(entry.row);
      if (!kinds) throw new Violation("P13", `the last copy of row ${entry.row} was removed`);
      if (
        kinds.every(({ type }) => type === "downsampled") &&
        !isOlder(entry, this.#periods.sumAfterMs, trueMs)
      )
        throw new Violation("P13", `row ${entry.row} was summed too early`);
    }
  }

  /** Checks that queries find each profile once, and no deleted one (rule P14). */
  checkVisible(
    blocks: readonly BlockObject[],
    trueMs: number,
    mayBeMissing: (arrival: Arrival) => boolean = () => false,
  ): void {
    const { missing, surplus } = this.compare(blocks, trueMs);
    if (surplus[0]) throw new Violation("P14", `queries find row ${surplus[0].row} too often`);
    const lost = missing.find((arrival) => !mayBeMissing(arrival));
    if (lost) throw new Violation("P14", `queries do not find row ${lost.row}`);
    const visible = this.#kinds(blocks);
    for (const { row, fate } of this.#entries)
      if (fate === "kept" && !visible.has(row)) this.#world.seen.note("profiles expired");
  }

  /** Returns the profiles that some blocks lack, and those that they have twice or must not have. */
  compare(blocks: readonly BlockObject[], trueMs: number): Record<"missing" | "surplus", Arrival[]> {
    const visible = this.#kinds(blocks);
    const countOf = ({ row }: Entry): number => visible.get(row)?.length ?? 0;
    const missing = this.#entries.filter((entry) => countOf(entry) === 0 && this.#isOwed(entry, trueMs));
    const surplus = this.#entries.filter((entry) => countOf(entry) > (entry.fate === "deleted" ? 0 : 1));
    return { missing, surplus };
  }

  #isOwed(entry: Entry, trueMs: number): boolean {
    return entry.fate === "kept" && !isOlder(entry, this.#periods.retentionMs, trueMs);
  }

  /** Maps each pushed row to the kinds of the blocks that have it. */
  #kinds(blocks: readonly BlockObject[]): Map<number, BlockKind[]> {
    const kinds = new Map<number, BlockKind[]>();
    for (const { meta, rows } of blocks) {
      for (const row of [...rows.values()].flat())
        for (const part of this.#world.sums.partsOf(row))
          kinds.set(part, [...(kinds.get(part) ?? []), meta.kind]);
    }
    return kinds;
  }
}

function isOlder({ row }: Entry, periodMs: number, trueMs: number): boolean {
  return periodMs > 0 && timeOfRow(row) < trueMs - periodMs;
}
