import type { Deletion } from "../../services/metastore/src/deletions/deletion.ts";
import type { DeletionTable } from "../../services/metastore/src/deletions/deletion-table.ts";
import { isCovered } from "./rows.ts";

/**
 * Tracks which deletions the metastore has applied, and which of them it has acknowledged to the
 * client.
 */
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
   * Returns whether the row is allowed to be missing, which is the case if any active or expired
   * deletion covers it.
   */
  mayBeGone(tenant: string, row: number, upTo = Infinity): boolean {
    return this.#ofTenant(tenant).some((deletion) => deletion.number <= upTo && isCovered(row, deletion));
  }

  /**
   * Returns whether the row must be absent because an active deletion covers it.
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
