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

interface Entry {
  readonly tenant: string;
  readonly row: number;
  /** Whether a wrong clock gave the profile its time. */
  readonly isMisdated: boolean;
  /** `either` if a deletion may or may not apply, for example because its record was lost. */
  fate: "kept" | "deleted" | "either";
}

/** Knows what must become of each acknowledged profile. It uses only the true time. */
export class ProfileBook {
  readonly #world: World;
  readonly #periods: Periods;
  readonly #deletions: (DataDeletion & { readonly isMisdated: boolean })[] = [];
  #entries: Entry[] = [];

  constructor(world: World, periods: Periods) {
    this.#world = world;
    this.#periods = periods;
  }

  acknowledged(
    tenant: string,
    row: number,
    { isMisdated, isLate }: { isMisdated: boolean; isLate: boolean },
  ): void {
    // The true time of a misdated deletion is known only up to the time that the server has slept.
    const mayBeDeleted = this.#deletions.some(
      (deletion) =>
        deletion.tenant === tenant &&
        (isMisdated || (isLate && deletion.isMisdated) || isCovered(row, deletion)),
    );
    this.#entries.push({ tenant, row, isMisdated, fate: mayBeDeleted ? "either" : "kept" });
  }

  /** @param deletion - its end is the true time of the request. */
  deleted(deletion: DataDeletion, isMisdated: boolean): void {
    this.#deletions.push({ ...deletion, isMisdated });
    for (const entry of this.#entries) {
      if (entry.tenant === deletion.tenant && isCovered(entry.row, { ...deletion, endMs: Infinity }))
        entry.fate = entry.isMisdated ? "either" : "deleted";
    }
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
  checkVisible(blocks: readonly BlockObject[], trueMs: number): void {
    const visible = this.#kinds(blocks);
    for (const entry of this.#entries) {
      const count = visible.get(entry.row)?.length ?? 0;
      const most = entry.fate === "deleted" ? 0 : 1;
      if (count > most || (count === 0 && this.#isOwed(entry, trueMs)))
        throw new Violation("P14", `queries find the ${entry.fate} row ${entry.row} ${count} times`);
      if (count === 0 && entry.fate === "kept") this.#world.seen.note("profiles expired");
    }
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
