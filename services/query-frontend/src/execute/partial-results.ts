import { InvalidArgumentError, ResourceExhaustedError, RETRY_AFTER_MS } from "@hearth/errors";

const SETTING = "-query-frontend.max-partial-results-size";

/** The partial results of one query. Dispose of it when they are no longer held. */
export interface HeldResults extends Disposable {
  /**
   * Counts a result that has just arrived.
   *
   * @throws {InvalidArgumentError} if this query alone exceeds the budget.
   * @throws {ResourceExhaustedError} if there is no room at the moment.
   */
  add(sizeBytes: number): void;
}

/**
 * One budget for the partial results of all running queries. A query that finds it used up fails
 * instead of waiting, because queries that wait for each other's memory would never finish. A
 * tenant with less than an equal share is not refused, so one tenant cannot lock out the others.
 */
export class PartialResults {
  readonly #budgetBytes: number;
  readonly #byTenant = new Map<string, number>();
  #usedBytes = 0;

  constructor(budgetBytes: number) {
    this.#budgetBytes = budgetBytes;
  }

  /**
   * Starts counting for one query.
   *
   * @param initialBytes - results that were admitted before, and are therefore not refused now.
   */
  hold(tenant: string, initialBytes = 0): HeldResults {
    let heldBytes = initialBytes;
    let isReleased = false;
    this.#count(tenant, initialBytes);
    const release = (): void => {
      if (!isReleased) this.#count(tenant, -heldBytes);
      isReleased = true;
    };
    const add = (sizeBytes: number): void => {
      // A read may still answer after its query has failed.
      if (isReleased) return;
      heldBytes += sizeBytes;
      this.#count(tenant, sizeBytes);
      const refusal = this.#refusal(tenant, heldBytes);
      if (!refusal) return;
      // Make room at once, so that the other queries are not refused too.
      release();
      throw refusal;
    };
    return { add, [Symbol.dispose]: release };
  }

  #count(tenant: string, sizeBytes: number): void {
    const ofTenant = (this.#byTenant.get(tenant) ?? 0) + sizeBytes;
    if (ofTenant > 0) this.#byTenant.set(tenant, ofTenant);
    else this.#byTenant.delete(tenant);
    this.#usedBytes += sizeBytes;
  }

  #refusal(tenant: string, heldBytes: number): Error | undefined {
    const limit = `limit_bytes=${this.#budgetBytes} (${SETTING})`;
    if (heldBytes > this.#budgetBytes) {
      return new InvalidArgumentError(
        `the partial results of the query are too large: ${limit}; match fewer series or shorten the time range`,
      );
    }
    const shareBytes = this.#budgetBytes / this.#byTenant.size;
    if (this.#usedBytes <= this.#budgetBytes || (this.#byTenant.get(tenant) ?? 0) <= shareBytes)
      return undefined;
    return new ResourceExhaustedError(
      `the running queries hold too many partial results: ${limit}; retry in a moment`,
      { retryAfterMs: RETRY_AFTER_MS },
    );
  }
}
