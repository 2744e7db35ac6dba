import { compileDeletion } from "@hearth/deletions";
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
  /** The tenant has too many deletions; nothing was changed. */
  | { readonly type: "deletion-refused"; readonly reason: string }
  | { readonly type: "rejected"; readonly reason: string };

/** The part of a snapshot that belongs to deletions. */
export interface DeletionsCapture {
  readonly lastNumber: number;
  /** In the order of {@link DeletionTable.all}. */
  readonly deletions: readonly Deletion[];
}

/**
 * User-requested deletions as part of the replicated state. A deletion is a predicate on rows.
 * Queries skip covered rows as soon as the request is applied. Each block records the last deletion
 * that was applied when it was written, so the index tells which blocks still contain deleted rows.
 * A deletion stays in force for some time after its data is gone, so that it also covers late data.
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
   * Applies a request.
   *
   * @param nowMs - log time. Data with a later timestamp is not covered.
   */
  request(request: DeletionRequest, nowMs: number): RequestOutcome {
    const reason = requestRefusal(request);
    if (reason !== undefined) return { type: "rejected", reason };
    const { tenant, requestId, maxInForce } = request;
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
    const { matchers, startMs, requestedBy, reason: why } = request;
    // After the index was rebuilt, blocks can name deletions that are unknown here. Deriving the
    // new number from the log time keeps it above theirs.
    const number = Math.max(this.table.lastNumber + 1, nowMs);
    const range = { number, tenant, matchers, startMs, endMs };
    const audit = { requestId, requestedMs: nowMs, requestedBy, reason: why };
    const progress = { clearedMs: undefined, goneMs: undefined, endedMs: undefined };
    this.table.set(compileDeletion({ ...range, ...audit, ...progress }));
    this.#findTouched(tenant);
    return { type: "deletion-requested", number };
  }

  /** Updates progress after a block was registered. */
  noteAdded(id: string): void {
    const found = this.#index.locate(id);
    if (!found) return;
    const { partition, row } = found;
    this.table.raise(partition.deletionsApplied(row));
    const scope = this.scopes.ofRow(partition, row);
    if (!scope) return;
    this.touched.set(partition.place(row), scope);
    for (const { number } of scope.deletions) this.#reopen(number);
  }

  /** Updates progress after a block left the index. */
  noteRemoved(id: string): void {
    this.touched.delete(id);
  }

  /**
   * Returns the deletions that affect the given blocks, in order of their numbers. Omits those with
   * a number above `upTo`.
   */
  ofBlocks(ids: readonly string[], upTo: number): Deletion[] {
    const numbers = new Set(ids.flatMap((id) => this.touched.get(id)?.deletions ?? []));
    return [...numbers]
      .filter((number) => number <= upTo)
      .sort((a, b) => a - b)
      .flatMap((number) => this.table.get(number) ?? []);
  }

  /**
   * Updates the progress of all deletions.
   *
   * @param keepMs - how long a deletion stays in force after its data is gone.
   * @returns the numbers of deletions whose data has just gone.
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
   * Whether {@link advance} may soon change something: a deletion affects no more blocks, but its
   * data is not known to be gone.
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

  /** Call this after restoring all blocks and deletions. */
  finishRestore(): void {
    for (const tenant of new Set(Array.from(this.table.inForce(), (deletion) => deletion.tenant))) {
      this.#findTouched(tenant);
    }
  }

  /**
   * Resets the progress of a deletion when late data arrives. This cannot wait for the next {@link
   * advance}: the block may have left the index by then, while its object still exists.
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

  /** Finds the affected blocks of a tenant. */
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
