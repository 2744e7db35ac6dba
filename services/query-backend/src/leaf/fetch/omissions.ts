import { create } from "@bufbuild/protobuf";
import { DataLossError, NotFoundError } from "@hearth/errors";
import { AllowedOmissions, type Omission, OmissionSchema } from "@hearth/proto/hearth/query/v1";
import type { DatasetSource } from "./dataset-source.ts";
import type { KnownFaults } from "./known-faults.ts";

/**
 * Collects the datasets that were skipped because they could not be read. If the request does not
 * allow a dataset to be skipped, the leaf fails instead.
 */
export class Omissions {
  readonly #all: Omission[] = [];
  readonly #allowed: AllowedOmissions;
  readonly #faults: KnownFaults;

  constructor(allowed: AllowedOmissions, faults: KnownFaults) {
    this.#allowed = allowed;
    this.#faults = faults;
  }

  /** The omitted datasets in request order, which doesn't depend on which read failed first. */
  get all(): Omission[] {
    return this.#all.toSorted((a, b) => a.block - b.block || a.dataset - b.dataset);
  }

  /**
   * Records that a dataset is being left out of the result because it could not be read.
   *
   * @param error - the error that the read failed with.
   * @throws {Error} rethrows `error` if it does not indicate corrupt or missing data, or if the
   *   request does not allow such data to be skipped.
   */
  add({ blockPosition, position, blockId }: DatasetSource, error: unknown): undefined {
    const isMissing = error instanceof NotFoundError;
    const allowsMissing = this.#allowed === AllowedOmissions.CORRUPT_OR_MISSING;
    const allowsCorrupt = allowsMissing || this.#allowed === AllowedOmissions.CORRUPT;
    if (!allowsCorrupt || !(isMissing || error instanceof DataLossError)) throw error;
    // A missing object may simply have been replaced by compaction, so we fail and let the frontend
    // replan the query with fresh metadata. However, if the object was still missing after a recent
    // replan, another attempt would not help, so we skip the dataset instead.
    if (isMissing && !allowsMissing && !this.#faults.get(blockId)) throw error;
    if (isMissing && allowsMissing) this.#faults.remember(blockId, error);
    this.#all.push(
      create(OmissionSchema, { block: blockPosition, dataset: position, isMissing, reason: error.message }),
    );
  }
}
