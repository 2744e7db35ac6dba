import { DataLossError, NotFoundError } from "@hearth/errors";
import type { DatasetSource } from "./dataset-source.ts";
import type { KnownFaults } from "./known-faults.ts";
import type { LeafRequest, Omission } from "./leaf-request.ts";

/** Collects datasets that cannot be read, and fails the leaf if they must not be omitted. */
export class Omissions {
  readonly #all: Omission[] = [];
  readonly #omit: LeafRequest["omit"];
  readonly #faults: KnownFaults;

  constructor(omit: LeafRequest["omit"], faults: KnownFaults) {
    this.#omit = omit;
    this.#faults = faults;
  }

  /** All omissions in the order of the request, regardless of which read failed first. */
  get all(): Omission[] {
    return this.#all.toSorted((a, b) => a.block - b.block || a.dataset - b.dataset);
  }

  /**
   * Omits a dataset.
   *
   * @param error - the error thrown when reading it.
   * @throws {Error} `error`, unless it says that the data is damaged or missing and the request
   * allows the omission.
   */
  add({ blockPosition, position, blockId }: DatasetSource, error: unknown): void {
    const isMissing = error instanceof NotFoundError;
    if (this.#omit === "nothing" || !(isMissing || error instanceof DataLossError)) throw error;
    // A compaction may have replaced the object, so the frontend must plan again. That is pointless
    // if a query with fresh metadata did not find the object a moment ago.
    if (isMissing && this.#omit !== "damaged-or-missing" && !this.#faults.get(blockId)) throw error;
    if (isMissing && this.#omit === "damaged-or-missing") this.#faults.remember(blockId, error);
    this.#all.push({ block: blockPosition, dataset: position, isMissing, reason: error.message });
  }
}
