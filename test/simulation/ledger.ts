import { Violation } from "../../libs/raft-node/test/simulation/violation.ts";
import { DeletionBook } from "./deletion-book.ts";
import { versionOf, type BlockObject } from "./blocks.ts";
import { checkSums } from "./check-sums.ts";
import type { SummedRows } from "./summed-rows.ts";

/** The history of one block. */
interface BlockLife {
  readonly id: string;
  /**
   * The block's object as it was when first registered. The object in the bucket may have been
   * overwritten since then.
   */
  readonly object: BlockObject;
  /**
   * The timestamp of the command that removed the block from the index, or undefined while the
   * block is still registered.
   */
  removedMs: number | undefined;
  /**
   * Whether an injected fault corrupted or removed the object. If so, the loss does not count as
   * a bug in the pipeline.
   */
  isHarmed: boolean;
  /**
   * Whether the object has ever been removed from the bucket. The object may exist again if a
   * delayed upload arrived after the removal.
   */
  isDeleted: boolean;
}

/**
 * A model of the expected state, which is built from the simulation's events and used to check
 * invariants.
 *
 * The ledger tracks data in shares, where a share is one tenant's data in one segment. Once its
 * segment is registered, a share must always be in exactly one registered block, unless all its
 * rows have been deleted.
 */
export class Ledger {
  /** The currently registered blocks, keyed by ID. */
  readonly live = new Map<string, BlockLife>();
  /** The blocks that have been removed from the index, keyed by ID. */
  readonly gone = new Map<string, BlockLife>();
  /** The IDs of the segments whose pushes have been acknowledged to clients. */
  readonly acknowledged = new Set<string>();
  /** The log time at which each object was declared an orphan, keyed by block ID. */
  readonly #orphaned = new Map<string, number>();
  /** The log time at which each object was written to the bucket, keyed by block ID. */
  readonly #putMs = new Map<string, number>();
  /** The IDs of all segments that have ever been registered. */
  readonly registered = new Set<string>();
  /**
   * Compaction moves a segment's data into other blocks. This maps `segment/tenant` to the ID of
   * the registered block that now holds that tenant's share of the segment.
   */
  readonly #homes = new Map<string, string>();
  readonly #segments = new Map<string, BlockObject>();
  readonly deletions: DeletionBook = new DeletionBook();
  readonly #sums: SummedRows;
  /** Maps each pushed row (`tenant/row`) to the summed rows that include it. */
  readonly #sumsWith = new Map<string, Set<number>>();

  constructor(sums: SummedRows) {
    this.#sums = sums;
  }

  /** Records a new segment. */
  made(segment: BlockObject): void {
    this.#segments.set(segment.meta.id, segment);
  }

  /**
   * Returns the ID of the registered block that currently holds a tenant's data from the given
   * segment.
   */
  homeOf(segment: string, tenant: string): string | undefined {
    return this.#homes.get(`${segment}/${tenant}`);
  }

  /**
   * Yields the IDs of all segments that contain rows for `tenant` and have been registered at some
   * point.
   */
  *registeredWith(tenant: string): Generator<string> {
    for (const id of this.registered) if (this.#segments.get(id)?.rows.has(tenant)) yield id;
  }

  /**
   * Records the blocks that one command added to and removed from the index. Throws if data was
   * lost or duplicated (invariant P2), or if a removed block was registered again (invariant P6).
   */
  changed(
    { added, removed }: { added: readonly BlockObject[]; removed: readonly string[] },
    stampMs: number,
  ): void {
    const affected = new Set<string>();
    for (const id of removed) this.#remove(id, stampMs, affected);
    for (const object of added) this.#add(object, affected);
    for (const share of affected) {
      if (!this.#homes.has(share) && !this.#mayBeGone(share))
        throw new Violation("P2", `${share} is no longer in any registered block: removed=${removed.join()}`);
    }
  }

  /** Records that the pushes in a segment have been acknowledged to their clients. */
  acknowledge(id: string): void {
    this.acknowledged.add(id);
    this.#checkOrphaned(id);
  }

  /** Records that a new object was written to the bucket at log time `logMs`. */
  stored(id: string, logMs: number): void {
    this.#putMs.set(id, logMs);
  }

  /**
   * Records that the metastore declared an object to be an orphan, and checks that it was safe to
   * do so (invariant P9).
   */
  gaveUp(id: string, stampMs: number, graceMs: number): void {
    this.#orphaned.set(id, stampMs);
    this.#checkOrphaned(id);
    const ageMs = stampMs - (this.#putMs.get(id) ?? -Infinity);
    if (ageMs < graceMs) throw new Violation("P9", `the object of ${id} was discarded after ${ageMs} ms`);
    if (this.live.has(id)) throw new Violation("P9", `the registered block ${id} was discarded`);
  }

  /**
   * Throws if an acknowledged segment was declared an orphan without ever having been registered,
   * since that would lose its data.
   */
  #checkOrphaned(id: string): void {
    if (this.#orphaned.has(id) && this.acknowledged.has(id) && !this.registered.has(id))
      throw new Violation("P9", `the segment ${id} was acknowledged, but was discarded`);
  }

  /**
   * Records that an object was removed from the bucket. Throws if its block is still registered
   * (invariant P3), or if the object was removed too soon (invariant P5).
   *
   * @param logMs - the current log time.
   * @param delayMs - how long an object must be kept after its block is removed from the index.
   */
  deleted(id: string, logMs: number, delayMs: number): void {
    if (this.live.has(id)) throw new Violation("P3", `the object of the registered block ${id} was removed`);
    const life = this.gone.get(id);
    const removedMs = life?.removedMs ?? this.#orphaned.get(id);
    if (removedMs === undefined)
      throw new Violation("P5", `the object of ${id} was removed, but was never registered`);
    if (life) life.isDeleted = true;
    const ageMs = logMs - removedMs;
    if (ageMs < delayMs) throw new Violation("P5", `the object of ${id} was removed after ${ageMs} ms`);
  }

  /**
   * Called when an object is overwritten. Throws if this changes the contents of a registered block
   * (invariant P3).
   */
  overwritten({ meta }: BlockObject): void {
    const life = this.live.get(meta.id);
    const isOther =
      life &&
      (versionOf(life.object.meta) !== versionOf(meta) ||
        life.object.meta.origin?.deletionsApplied !== meta.origin?.deletionsApplied);
    if (isOther)
      throw new Violation(
        "P3",
        `the object of the registered block ${meta.id} was overwritten with different content`,
      );
  }

  harm(id: string): void {
    const life = this.live.get(id);
    if (life) life.isHarmed = true;
  }

  #remove(id: string, stampMs: number, affected: Set<string>): void {
    const life = this.live.get(id);
    if (!life) return;
    this.live.delete(id);
    life.removedMs = stampMs;
    this.gone.set(id, life);
    for (const share of sharesOf(life.object)) {
      if (this.#homes.get(share) === id) this.#homes.delete(share);
      affected.add(share);
    }
  }

  #add(object: BlockObject, affected: Set<string>): void {
    const { id, kind } = object.meta;
    if (this.gone.has(id))
      throw new Violation("P6", `the block ${id} left the index, but was registered again`);
    if (kind.type === "downsampled") this.#checkSummed(object);
    else if (object.meta.kind.type !== "rollup") this.#checkRows(object);
    this.live.set(id, { id, object, removedMs: undefined, isHarmed: false, isDeleted: false });
    if (kind.type === "segment") this.registered.add(id);
    for (const share of sharesOf(object)) {
      const other = this.#homes.get(share);
      if (other !== undefined)
        throw new Violation("P2", `${share} is in two registered blocks: ${other}, ${id}`);
      this.#homes.set(share, id);
      affected.add(share);
    }
  }

  /**
   * Yields the rows in a tenant's registered segments, skipping any row that is covered by a
   * deletion.
   */
  *keptRows(tenant: string): Generator<number> {
    for (const id of this.registeredWith(tenant)) {
      for (const row of this.#segments.get(id)!.rows.get(tenant)!) {
        if (!this.mayBeGone(tenant, row)) yield row;
      }
    }
  }

  /**
   * Returns whether a deletion could explain why a pushed row is missing. We check the row itself
   * and every summed row that includes it. A summed row takes the timestamp of its latest input, so
   * it can fall within a deletion's time range even if the original row does not.
   */
  mayBeGone(tenant: string, row: number): boolean {
    const sums = this.#sumsWith.get(`${tenant}/${row}`) ?? [];
    return [row, ...sums].some((one) => this.deletions.mayBeGone(tenant, one));
  }

  #mayBeGone(share: string): boolean {
    const [segment = "", tenant = ""] = share.split("/");
    const rows = this.#segments.get(segment)?.rows.get(tenant) ?? [];
    return rows.every((row) => this.mayBeGone(tenant, row));
  }

  /**
   * Checks a summed block against its sources. The block must contain no deleted rows (invariant
   * P10), and must account for every source row that was not deleted (invariant P11).
   */
  #checkSummed(object: BlockObject): void {
    const { id, origin, tenant } = object.meta;
    const rows = object.rows.get(tenant) ?? [];
    const sources = (origin?.sources ?? []).map(
      (source) => (this.gone.get(source) ?? this.live.get(source))!.object,
    );
    const { deletions } = this;
    if (origin?.isRewrite) {
      const before = new Set(sources.flatMap((source) => source.rows.get(tenant) ?? []));
      if (rows.some((row) => !before.has(row)))
        throw new Violation("P11", `${id} contains rows that its source does not have`);
      const lost = [...before].find((row) => !rows.includes(row) && !deletions.mayBeGone(tenant, row));
      if (lost !== undefined) throw new Violation("P11", `${id} lacks row ${lost} of its source`);
    } else checkSums(object, sources, { deletions, sums: this.#sums });
    const left = rows.find((row) => deletions.mustBeGone(tenant, row, origin?.deletionsApplied ?? 0));
    if (left !== undefined) throw new Violation("P10", `${id} contains row ${left}, which was deleted`);
    for (const row of rows) {
      for (const part of this.#sums.partsOf(row)) {
        const key = `${tenant}/${part}`;
        this.#sumsWith.set(key, (this.#sumsWith.get(key) ?? new Set()).add(row));
      }
    }
  }

  /**
   * Checks that a block contains every row from its source segments exactly once, apart from
   * deleted rows. Only the deletions that were applied when the block was written are taken into
   * account.
   */
  #checkRows({ meta, rows, segments }: BlockObject): void {
    const applied = meta.origin?.deletionsApplied ?? 0;
    const { deletions } = this;
    for (const [tenant, have] of rows) {
      const want = new Set<number>();
      for (const id of segments)
        for (const row of this.#segments.get(id)?.rows.get(tenant) ?? []) want.add(row);
      const held = new Set(have);
      if (held.size !== have.length) throw new Violation("P2", `${meta.id} contains a row twice`);
      const lost = [...want].filter((row) => !held.has(row) && !deletions.mayBeGone(tenant, row, applied));
      if (lost.length > 0) throw new Violation("P2", `${meta.id} lacks rows of ${tenant}: ${lost.join()}`);
      if (have.some((row) => !want.has(row)))
        throw new Violation("P2", `${meta.id} contains unexpected rows`);
      const left = have.find((row) => deletions.mustBeGone(tenant, row, applied));
      if (left !== undefined)
        throw new Violation("P10", `${meta.id} names ${applied} as applied, but contains row ${left}`);
    }
  }
}

/**
 * Identifies where a block's data came from. Returns one `segment/tenant` key for each combination
 * of original segment and tenant.
 */
function sharesOf({ meta, rows, segments }: BlockObject): string[] {
  if (meta.kind.type === "segment") return [...rows.keys()].map((tenant) => `${meta.id}/${tenant}`);
  return [...segments].map((segment) => `${segment}/${meta.tenant}`);
}
