import type { BlockMeta } from "@hearth/block";
import { compileDeletion } from "@hearth/block/deletions";
import type { BlockIndex } from "../block-index/block-index.ts";
import { ELEMENT, type DigestSum, type ElementHash } from "../encoding/state-digest.ts";
import type { Tombstones } from "../block-index/tombstones.ts";
import { requestRejection, type Deletion, type DeletionRequest } from "./deletion.ts";
import { DeletionScopes, AffectedBlocks } from "./deletion-scopes.ts";
import { DeletionTable } from "./deletion-table.ts";
import type { NewBlock } from "../block-index/block-record.ts";
import type { Now } from "../block-index/now.ts";
import { endOfRequest, splitAtRequest, isFutureRange } from "./deletion-range.ts";

/** Result of a deletion request. */
export type RequestOutcome =
  | { readonly type: "deletion-requested"; readonly number: number }
  /**
   * The request was rejected because the tenant already has too many deletions. The state is
   * unchanged.
   */
  | { readonly type: "too-many-deletions"; readonly reason: string }
  | { readonly type: "rejected"; readonly reason: string };

type AcceptedRequest = Omit<DeletionRequest, "maxInForce"> &
  Pick<Deletion, "number" | "requestedMs" | "requestedLogMs" | "replaces">;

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
 * index which blocks may still contain deleted rows. A deletion stays in force (keeps hiding and
 * removing rows) for a while after the matching data has been removed, so that it also covers data
 * that arrives late. {@link Deletion} explains the stages: cleared, gone, ended and closed.
 */
export class Deletions {
  readonly table = new DeletionTable();
  readonly affected = new AffectedBlocks();
  readonly scopes = new DeletionScopes(this.table);
  /**
   * Finds the blocks that ended deletions would affect, not counting those that `#withdraw` ended.
   */
  readonly #pastScopes = new DeletionScopes(this.table, () =>
    [...this.table.all()].filter(({ endedMs, goneMs }) => endedMs !== undefined && goneMs !== undefined),
  );
  readonly #index: BlockIndex;

  constructor(index: BlockIndex) {
    this.#index = index;
  }

  /** Validates a deletion request and puts the deletion into force. */
  request(request: DeletionRequest, now: Now): RequestOutcome {
    const reason = requestRejection(request);
    if (reason !== undefined) return { type: "rejected", reason };
    const { tenant, requestId, maxInForce, restored } = request;
    // A deletion that is restored from its record in the bucket was acknowledged once, so no limit
    // may reject it now.
    if (restored) {
      this.#restore(request, restored, now);
      return { type: "deletion-requested", number: restored.number };
    }
    const known = this.table.findRequest(tenant, requestId);
    if (known) return { type: "deletion-requested", number: known.number };
    const inForce = this.table.ofTenant(tenant).length;
    if (inForce >= maxInForce) {
      return {
        type: "too-many-deletions",
        reason: `the tenant has too many deletions in force: tenant=${tenant} count=${inForce} limit=${maxInForce}`,
      };
    }
    const endMs = endOfRequest(request, this.#index, now.wallMs);
    if (request.startMs >= endMs) {
      return {
        type: "rejected",
        reason: `start is not in the past: start=${request.startMs} now=${now.wallMs}`,
      };
    }
    const times = { endMs, requestedMs: now.wallMs, requestedLogMs: now.logMs };
    return this.#enforce({ ...request, ...times, number: this.#nextNumber(now), replaces: 0 });
  }

  #restore(request: DeletionRequest, restored: NonNullable<DeletionRequest["restored"]>, now: Now): void {
    const { number, replaces, endedMs, goneMs } = restored;
    if (!this.table.get(number)) {
      this.#withdraw(replaces, now.wallMs);
      // An index from a backup may also have an earlier replacement for the same deletion, which
      // `spareLaterProfiles` made.
      for (const other of replaces > 0 ? this.table.ofTenant(request.tenant) : []) {
        const isSamePart = other.replaces === replaces && other.startMs === request.startMs;
        if (isSamePart && other.number < number) this.#withdraw(other.number, now.wallMs);
      }
      this.#enforce({ ...request, ...restored, requestedLogMs: now.logMs });
    }
    const deletion = this.table.get(number)!;
    if (endedMs === undefined || deletion.closedMs !== undefined) return;
    if (goneMs === undefined) return this.#withdraw(number, endedMs);
    this.table.set({ ...deletion, closedMs: endedMs });
    this.#findAffected(request.tenant);
    // An index from a backup may still have the deleted rows, and must keep hiding those.
    if (this.affected.countOf(number) === 0)
      this.table.set({ ...deletion, clearedMs: goneMs, goneMs, endedMs, closedMs: endedMs });
  }

  /**
   * Puts the ended deletions back into force that a restored block has missed, for example because
   * it comes from an older copy of the bucket. Returns whether the block has missed any.
   */
  resumeFor(id: string): boolean {
    const { partition, row } = this.#index.locate(id)!;
    for (const deletion of this.#pastScopes.ofRow(partition, row)?.deletions ?? []) {
      this.table.set({ ...deletion, clearedMs: undefined, goneMs: undefined, endedMs: undefined });
      this.#findAffected(deletion.tenant);
    }
    return this.ofBlocks([id], Infinity).some(({ closedMs }) => closedMs !== undefined);
  }

  /** Makes unfinished deletions also wait for the objects that an index rebuild has discarded. */
  awaitRemovals(): void {
    for (const { number, goneMs } of this.table.inForce()) if (goneMs === undefined) this.#reopen(number);
  }

  /**
   * Replaces the deletions that cover a newly registered segment (a block of fresh profiles) only
   * because a clock was wrong, as {@link splitAtRequest} explains, and returns whether there were
   * any. Blocks and caches know a deletion by its number, so its range is never changed in place.
   */
  spareLaterProfiles(block: NewBlock, now: Now): boolean {
    if (block.kind.type !== "segment" || !this.affected.has(block.id)) return false;
    const { version } = this.table;
    for (const deletion of this.ofBlocks([block.id], Infinity)) {
      const ranges = deletion.closedMs === undefined && splitAtRequest(deletion, block, now);
      if (!ranges) continue;
      // A range in the future that has nothing left to clear would only be split again and again.
      const isSpent = isFutureRange(deletion) && this.affected.countOf(deletion.number) === 1;
      this.#withdraw(deletion.number, now.wallMs);
      if (isSpent) continue;
      for (const range of ranges)
        this.#enforce({
          ...deletion,
          ...range,
          number: this.#nextNumber(now),
          replaces: deletion.replaces || deletion.number,
        });
    }
    return this.table.version !== version;
  }

  /** Ends a deletion if its data is gone or {@link isFutureRange} holds, or returns why not. */
  end(number: number, now: Now): string | undefined {
    const deletion = this.table.get(number);
    const mayEnd = deletion && (deletion.goneMs !== undefined || isFutureRange(deletion));
    if (!mayEnd || deletion.endedMs !== undefined) return "the deletion is not done";
    const endedMs = deletion.closedMs ?? now.wallMs;
    if (isFutureRange(deletion)) this.#withdraw(number, endedMs);
    else this.table.set({ ...deletion, endedMs, closedMs: endedMs });
    return undefined;
  }

  /** Ends a deletion whose range was wrong. It does not count as done, so it is never resumed. */
  #withdraw(number: number, endedMs: number): void {
    const deletion = this.table.get(number);
    if (!deletion || deletion.endedMs !== undefined) return;
    this.table.set({ ...deletion, goneMs: undefined, endedMs, closedMs: endedMs });
    if (this.affected.countOf(number) > 0) this.#findAffected(deletion.tenant);
  }

  /**
   * After an index rebuild, blocks can refer to earlier deletions that are missing from the table.
   * We derive a new number from the time, so that it is higher than their numbers too.
   */
  #nextNumber(now: Now): number {
    return Math.max(this.table.lastNumber + 1, now.wallMs);
  }

  #enforce(accepted: AcceptedRequest): RequestOutcome {
    const { number, tenant, matchers, startMs, endMs } = accepted;
    const { requestId, requestedMs, requestedLogMs, requestedBy, reason, replaces } = accepted;
    const range = { number, tenant, matchers, startMs, endMs };
    const audit = { requestId, requestedMs, requestedLogMs, requestedBy, reason, replaces };
    const progress = {
      clearedMs: undefined,
      goneMs: undefined,
      endedMs: undefined,
      closedMs: undefined,
      stageLogMs: 0,
    };
    this.table.set(compileDeletion({ ...range, ...audit, ...progress }));
    this.#findAffected(tenant);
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
    this.affected.set(partition.blockRef(row), scope);
    for (const { number } of scope.deletions) this.#reopen(number);
  }

  /** Stops tracking a block that has left the index. */
  noteRemoved(id: string): void {
    this.affected.delete(id);
  }

  /**
   * Returns the deletions that affect the given blocks, sorted by sequence number. Deletions whose
   * number is greater than `upTo` are omitted.
   */
  ofBlocks(ids: readonly string[], upTo: number): Deletion[] {
    const numbers = new Set(ids.flatMap((id) => this.affected.get(id)?.deletions ?? []));
    return [...numbers]
      .filter((number) => number <= upTo)
      .sort((a, b) => a - b)
      .flatMap((number) => this.table.get(number) ?? []);
  }

  /**
   * Updates the progress of every deletion that is in force.
   *
   * @returns the sequence numbers of the deletions that have just completed. A deletion completes
   *   when its data is gone from the bucket.
   */
  advance(tombstones: Tombstones, now: Now): number[] {
    const gone: number[] = [];
    for (const deletion of Array.from(this.table.inForce())) {
      const after = this.#advanced(deletion, tombstones, now);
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
  get mayAdvance(): boolean {
    for (const { number, goneMs } of this.table.inForce()) {
      if (goneMs === undefined && this.affected.countOf(number) === 0) return true;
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
      this.#findAffected(tenant);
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

  #advanced(deletion: Deletion, tombstones: Tombstones, now: Now): Deletion {
    const { number, clearedMs, goneMs, stageLogMs, tenant } = deletion;
    if (this.affected.countOf(number) > 0 || goneMs !== undefined) return deletion;
    // A segment that is registered only for other tenants may still hold this tenant's bytes.
    if (clearedMs === undefined && !tombstones.partial().next().done) return deletion;
    if (clearedMs === undefined) return { ...deletion, clearedMs: now.wallMs, stageLogMs: now.logMs };
    if (tombstones.hasPresentOf(tenant, stageLogMs)) return deletion;
    return { ...deletion, goneMs: now.wallMs, stageLogMs: now.logMs };
  }

  /** Scans a tenant's blocks to find and record the blocks that are affected by a deletion. */
  #findAffected(tenant: string): void {
    for (const [, partition] of this.#index.partitions()) {
      const shards = partition.tenants.get(tenant)?.shards.values() ?? [];
      for (const list of shards) {
        for (let position = 0; position < list.count; position++) {
          const row = list.at(position);
          const scope = this.scopes.ofRow(partition, row);
          if (scope) this.affected.set(partition.blockRef(row), scope);
          else if (this.affected.count > 0) this.affected.delete(partition.idOf(row));
        }
      }
    }
  }
}
