/**
 * Hands out sequence numbers that tell identical profiles apart. Each number is held by at most one
 * request at a time.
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
   * Releases a number when its request ends, so that a retry can reuse it.
   *
   * @param answeredStep - the step in which the request succeeded, or undefined if it failed.
   */
  release(number: number, answeredStep: number | undefined): void {
    if (answeredStep === undefined) this.#failed.push(number);
    else this.#answered.push({ number, step: answeredStep });
  }
}
