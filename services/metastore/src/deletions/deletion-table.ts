import { DigestSum, ElementHash, type HashWords } from "../encoding/state-digest.ts";
import { DELETION_LIMITS, hashDeletion, type Deletion } from "./deletion.ts";

const NONE: readonly Deletion[] = [];

/**
 * Stores all known deletions, both in force (still applied to queries and compaction) and ended,
 * and maintains a digest (a hash by which nodes compare their state) of them.
 */
export class DeletionTable {
  /** The deletions that are in force, by number, in the order in which they came into force. */
  readonly #inForce = new Map<number, Deletion>();
  readonly #byTenant = new Map<string, readonly Deletion[]>();
  /** The deletions that are no longer in force, in the order in which they ended. */
  readonly #ended = new Map<number, Deletion>();
  readonly #digest = new DigestSum();
  readonly #hash = new ElementHash();
  /**
   * The highest deletion number ever issued, including numbers issued before the index was rebuilt.
   */
  #lastNumber = 0;
  #version = 0;

  get digest(): HashWords {
    return this.#digest;
  }

  get lastNumber(): number {
    return this.#lastNumber;
  }

  /** A counter that changes whenever a deletion comes into force or ends. */
  get version(): number {
    return this.#version;
  }

  get inForceCount(): number {
    return this.#inForce.size;
  }

  /**
   * Returns the deletions in the order in which they came into force. That is not always the order
   * of their numbers, because a restored block can put an ended deletion back into force.
   */
  inForce(): IterableIterator<Deletion> {
    return this.#inForce.values();
  }

  /** Returns the deletions that are in force for a tenant, sorted by deletion number. */
  ofTenant(tenant: string): readonly Deletion[] {
    return this.#byTenant.get(tenant) ?? NONE;
  }

  /**
   * Yields the deletions in force, and then the ended ones in the order in which they ended. A
   * snapshot keeps this order, so it is the same on every node.
   */
  *all(): Generator<Deletion> {
    yield* this.#inForce.values();
    yield* this.#ended.values();
  }

  get(number: number): Deletion | undefined {
    return this.#inForce.get(number) ?? this.#ended.get(number);
  }

  /** Finds the deletion that was created by an earlier request with the same request ID. */
  findRequest(tenant: string, requestId: string): Deletion | undefined {
    if (requestId === "") return undefined;
    for (const deletion of this.all()) {
      if (deletion.requestId === requestId && deletion.tenant === tenant) return deletion;
    }
    return undefined;
  }

  /**
   * Ensures that future deletions are numbered above `number`. This matters after an index rebuild,
   * when registered blocks can refer to deletions that are no longer in this table.
   */
  raise(number: number): void {
    this.#lastNumber = Math.max(this.#lastNumber, number);
  }

  /** Adds or replaces a deletion. */
  set(deletion: Deletion): void {
    const { number, tenant } = deletion;
    const before = this.get(number);
    this.#ended.delete(number);
    if (before) this.#digest.subtract(hashDeletion(this.#hash, before));
    if (deletion.endedMs === undefined) this.#inForce.set(number, deletion);
    else this.#end(deletion);
    this.#digest.add(hashDeletion(this.#hash, deletion));
    this.raise(number);
    if (!before || deletion.endedMs !== before.endedMs || deletion.closedMs !== before.closedMs)
      this.#version++;
    this.#list(tenant);
  }

  #end(deletion: Deletion): void {
    this.#inForce.delete(deletion.number);
    this.#ended.set(deletion.number, deletion);
    if (this.#ended.size <= DELETION_LIMITS.ended) return;
    const [oldest] = this.#ended.values();
    this.#ended.delete(oldest!.number);
    this.#digest.subtract(hashDeletion(this.#hash, oldest!));
  }

  #list(tenant: string): void {
    const own = [...this.#inForce.values()].filter((deletion) => deletion.tenant === tenant);
    if (own.length === 0) this.#byTenant.delete(tenant);
    else
      this.#byTenant.set(
        tenant,
        own.sort((a, b) => a.number - b.number),
      );
  }
}
