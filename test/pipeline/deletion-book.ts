import type { Deletion } from "../../services/metastore/src/deletions/deletion.ts";
import type { DeletionTable } from "../../services/metastore/src/deletions/deletion-table.ts";
import { isCovered } from "./rows.ts";

/** Tracks which deletions were applied, and which were acknowledged to their tenants. */
export class DeletionBook {
  /** Every deletion that has ever been applied, keyed by deletion number. */
  readonly #applied = new Map<number, Deletion>();
  readonly #acknowledged = new Set<number>();

  /**
   * Copies the current state of each deletion from the metastore's table. Call this after applying
   * a log entry.
   */
  noteApplied(table: DeletionTable): void {
    for (const deletion of table.all()) this.#applied.set(deletion.number, deletion);
  }

  /** Records that the tenant has received the acknowledgement for a deletion. */
  acknowledged(number: number): void {
    this.#acknowledged.add(number);
  }

  /**
   * Returns a tenant's deletions that have been acknowledged and are still active. A query that
   * starts now must not return any rows that these deletions cover.
   */
  acknowledgedNow(tenant: string): readonly Deletion[] {
    return this.#ofTenant(tenant).filter(
      ({ number, endedMs }) => this.#acknowledged.has(number) && endedMs === undefined,
    );
  }

  /**
   * Returns whether any deletion, active or expired, covers the row. If so, the row is allowed to
   * be missing.
   */
  mayBeGone(tenant: string, row: number, upTo = Infinity): boolean {
    return this.#ofTenant(tenant).some((deletion) => deletion.number <= upTo && isCovered(row, deletion));
  }

  /**
   * Returns whether an active deletion covers the row. If so, the row must be absent.
   *
   * @param upTo - the highest deletion number to consider.
   */
  mustBeGone(tenant: string, row: number, upTo = Infinity): boolean {
    return this.#ofTenant(tenant).some(
      (deletion) => deletion.endedMs === undefined && deletion.number <= upTo && isCovered(row, deletion),
    );
  }

  #ofTenant(tenant: string): Deletion[] {
    return [...this.#applied.values()].filter((deletion) => deletion.tenant === tenant);
  }
}
