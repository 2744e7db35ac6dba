/** Smaller shares are forgotten, so that the list of owners stays tiny next to the thread. */
const MIN_BYTES = 16 * 1024;

/**
 * Estimates how much of a thread's memory is due to each owner. Owners take turns in a thread, and
 * one can fill it without adding much in any single turn.
 */
export class GrowthByOwner {
  readonly #addedBytes = new Map<string, number>();
  #turn: { readonly owner: string; readonly startBytes: number } | undefined;

  /**
   * Ends the current turn, and starts one of `owner`.
   *
   * @param sizeBytes - the size of the thread at this moment.
   * @returns how much of that the owner's earlier turns have added.
   */
  beginTurn(owner: string, sizeBytes: number): number {
    if (this.#turn) {
      const changeBytes = sizeBytes - this.#turn.startBytes;
      if (changeBytes < 0) this.#free(-changeBytes);
      else this.#set(this.#turn.owner, this.#of(this.#turn.owner) + changeBytes);
    }
    this.#turn = { owner, startBytes: sizeBytes };
    return this.#of(owner);
  }

  /** A collection frees everybody's garbage, in whichever turn it happens. */
  #free(freedBytes: number): void {
    const addedBytes = [...this.#addedBytes.values()].reduce((sum, bytes) => sum + bytes, 0);
    const keptShare = 1 - freedBytes / addedBytes;
    for (const [owner, bytes] of this.#addedBytes) this.#set(owner, bytes * keptShare);
  }

  #of(owner: string): number {
    return this.#addedBytes.get(owner) ?? 0;
  }

  #set(owner: string, bytes: number): void {
    if (bytes < MIN_BYTES) this.#addedBytes.delete(owner);
    else this.#addedBytes.set(owner, bytes);
  }
}
