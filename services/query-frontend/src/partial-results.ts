import { InvalidArgumentError, ResourceExhaustedError, RETRY_AFTER_MS } from "@hearth/errors";
import { ResourcePool } from "@hearth/runtime";

const RESULTS = { name: "partial results", setting: "-query-frontend.max-partial-results-size" };

/**
 * Counts the memory of one query's partial results: the backends' responses that have yet to be
 * merged. Dispose of it to release that memory.
 */
export interface MemoryReservation extends Disposable {
  /**
   * Counts a result that has just arrived.
   *
   * @throws {InvalidArgumentError} if this query alone exceeds the budget.
   * @throws {ResourceExhaustedError} if too little memory is available at the moment.
   */
  add(sizeBytes: number): void;
}

/**
 * One budget for the partial results of all running queries. A query that finds it used up fails
 * instead of waiting, because queries that wait for each other's memory would never finish. A
 * tenant within its fair share is not rejected, so one tenant cannot lock out the others.
 */
export class PartialResults {
  readonly #bytes: ResourcePool;
  readonly #subject: typeof RESULTS;

  /** @param subject - names the budget's contents and its setting in errors. */
  constructor(budgetBytes: number, subject = RESULTS) {
    this.#subject = subject;
    this.#bytes = new ResourcePool({ capacity: budgetBytes });
  }

  /**
   * Starts counting for one query.
   *
   * @param initialBytes - results that were admitted before, and are therefore not rejected now.
   */
  reserve(tenant: string, initialBytes = 0): MemoryReservation {
    let reservedBytes = initialBytes;
    let isReleased = false;
    this.#bytes.add(tenant, initialBytes);
    const release = (): void => {
      if (!isReleased) this.#bytes.add(tenant, -reservedBytes);
      isReleased = true;
    };
    const add = (sizeBytes: number): void => {
      // A read may still return after its query has failed.
      if (isReleased) return;
      reservedBytes += sizeBytes;
      this.#bytes.add(tenant, sizeBytes);
      const rejection = this.#rejection(tenant, reservedBytes);
      if (!rejection) return;
      // Make room at once, so that the other queries are not rejected too.
      release();
      throw rejection;
    };
    return { add, [Symbol.dispose]: release };
  }

  #rejection(tenant: string, reservedBytes: number): Error | undefined {
    const { name, setting } = this.#subject;
    const limit = `limit_bytes=${this.#bytes.capacity} (${setting})`;
    if (reservedBytes > this.#bytes.capacity) {
      return new InvalidArgumentError(
        `the ${name} of the query are too large: ${limit}; match fewer series or shorten the time range`,
      );
    }
    if (!this.#bytes.isOverCapacity || this.#bytes.usedBy(tenant) <= this.#bytes.fairShare(tenant))
      return undefined;
    return new ResourceExhaustedError(
      `the running queries hold too many ${name}: ${limit}; retry in a moment`,
      { retryAfterMs: RETRY_AFTER_MS },
    );
  }
}
