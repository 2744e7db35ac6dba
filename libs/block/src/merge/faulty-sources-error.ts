import { Code, DataLossError, DomainError, failureClassOf, NotFoundError } from "@hearth/errors";

/** A source block that cannot be merged. */
export interface SourceFault {
  readonly block: string;
  /** `missing` if the block's object does not exist, or `damaged` if it exists but is corrupt. */
  readonly kind: "missing" | "damaged";
  readonly reason: string;
}

/**
 * Thrown when a merge finds that some of its source blocks are missing or damaged. Retrying the
 * same merge will not help, but a merge without these blocks may succeed.
 */
export class FaultySourcesError extends DomainError {
  override readonly name = "FaultySourcesError";
  readonly code = Code.DataLoss;
  /** The faults that were found, sorted by block ID. Each block appears at most once. */
  readonly faults: readonly SourceFault[];

  constructor(faults: readonly SourceFault[], options?: ErrorOptions) {
    const list = faults.map(({ block, kind }) => `${block}:${kind}`).join(",");
    super(`cannot merge missing or damaged blocks: blocks=${list}`, options);
    this.faults = faults;
  }
}

/**
 * Classifies an error that occurred while reading a block. Returns a fault if the block is missing
 * or damaged. Returns undefined for all other errors, because they may be temporary or unrelated to
 * the block.
 */
export function faultOf(block: string, error: unknown): SourceFault | undefined {
  if (failureClassOf(error) !== "bad_input") return undefined;
  if (error instanceof NotFoundError) return { block, kind: "missing", reason: error.message };
  if (error instanceof DataLossError) return { block, kind: "damaged", reason: error.message };
  return undefined;
}
