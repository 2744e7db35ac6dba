/**
 * Hands out the sequence numbers that are used to distinguish otherwise identical profiles. Each
 * number is held by at most one request at a time.
 */
export class ProfileNumbers {
  #count = 0;
  readonly #failed: number[] = [];
  /**
   * The sequence numbers released by successful requests, oldest first. Entries before index
   * `#next` have already been reused.
   */
  readonly #answered: { readonly number: number; readonly step: number }[] = [];
  #next = 0;

  /**
   * Assigns a sequence number to a request that started at `startStep`.
   *
   * A retry must reuse an earlier number, so that its profile is not counted twice. We prefer the
   * number of a failed request, whose profile may have been stored despite the failure. The next
   * choice is the number of a request that succeeded before `startStep`. If neither exists, the
   * request cannot be a retry and gets a new number.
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

  /**
   * Releases a request's sequence number when the request ends, so that a retry can reuse the
   * number.
   *
   * @param answeredStep - the logical time at which the request succeeded, or undefined if it
   *   failed.
   */
  release(number: number, answeredStep: number | undefined): void {
    if (answeredStep === undefined) this.#failed.push(number);
    else this.#answered.push({ number, step: answeredStep });
  }
}
