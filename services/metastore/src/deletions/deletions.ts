import type { BlockMeta } from "@hearth/block";
import { compileDeletion } from "@hearth/block/deletions";
import type { BlockIndex } from "../block-index/block-index.ts";
import { ELEMENT, type DigestSum, type ElementHash } from "../encoding/state-digest.ts";
import type { Tombstones } from "../block-index/tombstones.ts";
import { requestRefusal, type Deletion, type DeletionRequest } from "./deletion.ts";
import { DeletionScopes } from "./deletion-scopes.ts";
import { DeletionTable } from "./deletion-table.ts";
import { TouchedBlocks } from "./touched-blocks.ts";

/** Result of a deletion request. */
export type RequestOutcome =
  | { readonly type: "deletion-requested"; readonly number: number }
  /**
   * The request was refused because the tenant already has too many deletions. The state is
   * unchanged.
   */
  | { readonly type: "deletion-refused"; readonly reason: string }
  | { readonly type: "rejected"; readonly reason: string };

/** The deletion state that is saved in a snapshot. */
export interface DeletionsCapture {
  readonly lastNumber: number;
  /** All deletions, in the order in which {@link DeletionTable.all} yields them. */
  readonly deletions: readonly Deletion[];
}

/**
 * The replicated state for user-requested deletions. A deletion is a predicate on rows, and queries
 * start skipping the matching rows as soon as the request is applied.
 *
 * Each block records the most recent deletion that has been applied to it, so we can tell from the
 * index which blocks may still contain deleted rows. A deletion stays in force for a while after
 * the matching data has been removed, so that it also covers data that arrives late.
 */
export class Deletions {
  readonly table = new DeletionTable();
  readonly touched = new TouchedBlocks();
  readonly scopes = new DeletionScopes(this.table);
  readonly #index: BlockIndex;

  constructor(index: BlockIndex) {
    this.#index = index;
  }

  /**
   * Validates a deletion request and puts the deletion into force.
   *
   * @param nowMs - the current log time. The deletion never applies to data with a later timestamp.
   */
  request(request: DeletionRequest, nowMs: number): RequestOutcome {
    const reason = requestRefusal(request);
    if (reason !== undefined) return { type: "rejected", reason };
    const { tenant, requestId, maxInForce, restored } = request;
    // A restored deletion was acknowledged once, so no limit may refuse it now.
    if (restored) {
      if (this.table.get(restored.number)) return { type: "deletion-requested", number: restored.number };
      return this.#enforce(request, { ...restored, endMs: request.endMs });
    }
    const known = this.table.findRequest(tenant, requestId);
    if (known) return { type: "deletion-requested", number: known.number };
    const inForce = this.table.ofTenant(tenant).length;
    if (inForce >= maxInForce) {
      return {
        type: "deletion-refused",
        reason: `the tenant has too many deletions in force: tenant=${tenant} count=${inForce} limit=${maxInForce}`,
      };
    }
    const endMs = request.endMs === 0 ? nowMs + 1 : Math.min(request.endMs, nowMs + 1);
    if (request.startMs >= endMs) {
      return { type: "rejected", reason: `start is not in the past: start=${request.startMs} now=${nowMs}` };
    }
    // After an index rebuild, blocks can refer to earlier deletions that are missing from the
    // table. We derive the new deletion's number from the log time, so that it is higher than the
    // numbers of those deletions too.
    const number = Math.max(this.table.lastNumber + 1, nowMs);
    return this.#enforce(request, { number, endMs, requestedMs: nowMs });
  }

  #enforce(
    request: DeletionRequest,
    { number, endMs, requestedMs }: Pick<Deletion, "number" | "endMs" | "requestedMs">,
  ): RequestOutcome {
    const { tenant, matchers, startMs, requestId, requestedBy, reason } = request;
    const range = { number, tenant, matchers, startMs, endMs };
    const audit = { requestId, requestedMs, requestedBy, reason };
    const progress = { clearedMs: undefined, goneMs: undefined, endedMs: undefined };
    this.table.set(compileDeletion({ ...range, ...audit, ...progress }));
    this.#findTouched(tenant);
    return { type: "deletion-requested", number };
  }

  /**
   * Records which deletions affect a newly registered block, and marks those deletions as
   * unfinished.
   */
  noteAdded({ id, origin }: Pick<BlockMeta, "id" | "origin">): void {
    this.table.raise(origin?.deletionsApplied ?? 0);
    const found = this.table.inForceCount > 0 && this.#index.locate(id);
    if (!found) return;
    const { partition, row } = found;
    const scope = this.scopes.ofRow(partition, row);
    if (!scope) return;
    this.touched.set(partition.place(row), scope);
    for (const { number } of scope.deletions) this.#reopen(number);
  }

  /** Stops tracking a block that has left the index. */
  noteRemoved(id: string): void {
    this.touched.delete(id);
  }

  /**
   * Returns the deletions that affect the given blocks, sorted by sequence number. Deletions whose
   * number is greater than `upTo` are omitted.
   */
  ofBlocks(ids: readonly string[], upTo: number): Deletion[] {
    const numbers = new Set(ids.flatMap((id) => this.touched.get(id)?.deletions ?? []));
    return [...numbers]
      .filter((number) => number <= upTo)
      .sort((a, b) => a - b)
      .flatMap((number) => this.table.get(number) ?? []);
  }

  /**
   * Updates the progress of every deletion that is in force.
   *
   * @param keepMs - how long a deletion stays in force after the matching data has been removed.
   * @returns the sequence numbers of the deletions that have just completed. A deletion completes
   *   when its data is gone from the bucket.
   */
  advance(tombstones: Tombstones, { nowMs, keepMs }: { nowMs: number; keepMs: number }): number[] {
    const gone: number[] = [];
    for (const deletion of Array.from(this.table.inForce())) {
      const after = this.#advanced(deletion, tombstones, { nowMs, keepMs });
      if (after === deletion) continue;
      this.table.set(after);
      if (deletion.goneMs === undefined && after.goneMs !== undefined) gone.push(after.number);
    }
    return gone;
  }

  /**
   * Whether {@link advance} may soon have progress to record. This is the case when a deletion no
   * longer affects any registered block, but we have not yet confirmed that the deleted data is
   * gone from the bucket.
   */
  get isMoving(): boolean {
    for (const { number, goneMs } of this.table.inForce()) {
      if (goneMs === undefined && this.touched.countOf(number) === 0) return true;
    }
    return false;
  }

  addToDigest(sum: DigestSum, hash: ElementHash): void {
    if (this.table.lastNumber === 0) return;
    const { lastNumber, digest } = this.table;
    sum.add(hash.begin(ELEMENT.deletions).integer(lastNumber).words(digest).end());
  }

  capture(): DeletionsCapture {
    return { lastNumber: this.table.lastNumber, deletions: [...this.table.all()] };
  }

  /**
   * Recomputes which blocks are affected by deletions. Call this after all blocks and deletions
   * have been restored from a snapshot.
   */
  finishRestore(): void {
    for (const tenant of new Set(Array.from(this.table.inForce(), (deletion) => deletion.tenant))) {
      this.#findTouched(tenant);
    }
  }

  /**
   * Marks a deletion as unfinished again because a block with matching data has arrived late. We
   * cannot leave this to {@link advance}, because the block may have left the index by the time
   * that method runs. We would then miss the fact that the block's object is still in the bucket.
   */
  #reopen(number: number): void {
    const deletion = this.table.get(number);
    if (deletion?.clearedMs !== undefined) {
      this.table.set({ ...deletion, clearedMs: undefined, goneMs: undefined });
    }
  }

  #advanced(
    deletion: Deletion,
    tombstones: Tombstones,
    { nowMs, keepMs }: { nowMs: number; keepMs: number },
  ): Deletion {
    const { number, clearedMs, goneMs, tenant } = deletion;
    if (this.touched.countOf(number) > 0) return deletion;
    if (clearedMs === undefined) return { ...deletion, clearedMs: nowMs };
    if (goneMs === undefined) {
      return tombstones.hasPresentOf(tenant, clearedMs) ? deletion : { ...deletion, goneMs: nowMs };
    }
    return nowMs - goneMs >= keepMs ? { ...deletion, endedMs: nowMs } : deletion;
  }

  /** Scans a tenant's blocks to find and record the blocks that are affected by a deletion. */
  #findTouched(tenant: string): void {
    for (const [, partition] of this.#index.partitions()) {
      const shards = partition.tenants.get(tenant)?.shards.values() ?? [];
      for (const list of shards) {
        for (let position = 0; position < list.count; position++) {
          const row = list.at(position);
          const scope = this.scopes.ofRow(partition, row);
          if (scope) this.touched.set(partition.place(row), scope);
        }
      }
    }
  }
}
