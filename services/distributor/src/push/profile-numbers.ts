/**
 * Hands out sequence numbers that tell identical profiles apart. At most one request holds a number
 * at a time.
 */
export class ProfileNumbers {
  #count = 0;
  readonly #failed: number[] = [];
  /**
   * Numbers that successful requests have released, oldest first. Entries before index `#next` have
   * already been handed out again.
   */
  readonly #answered: { readonly number: number; readonly step: number }[] = [];
  #next = 0;

  /**
   * Takes a number for a request that started at `startStep`. It prefers the number of a failed
   * request, whose profile may already be stored. Next, it tries that of a request that was
   * answered before this one started. Otherwise, it creates a new number.
   */
  take(startStep: number): number {
    const failed = this.#failed.pop();
    if (failed !== undefined) return failed;
    const oldest = this.#answered[this.#next];
    if (oldest === undefined || oldest.step >= startStep) return this.#count++;
    this.#next++;
    if (this.#next * 2 >= this.#answered.length) {
      this.#answered.splice(0, this.#next);
      this.#next = 0;
    }
    return oldest.number;
  }

  /** @param answeredStep - step in which the request succeeded; undefined if it failed. */
  release(number: number, answeredStep: number | undefined): void {
    if (answeredStep === undefined) this.#failed.push(number);
    else this.#answered.push({ number, step: answeredStep });
  }
}
