import { Code, DataLossError, DomainError, failureClassOf, NotFoundError } from "@hearth/errors";

/** A source block that cannot be merged. */
export interface SourceFault {
  readonly block: string;
  /** Whether the block's object does not exist, is corrupt, or cannot be read for now. */
  readonly kind: "missing" | "corrupt" | "unreadable";
  readonly reason: string;
}

/**
 * Thrown when a merge finds that some of its source blocks are missing, corrupt or unreadable. A
 * merge without these blocks may succeed.
 */
export class FaultySourcesError extends DomainError {
  override readonly name = "FaultySourcesError";
  readonly code = Code.DataLoss;
  /** The faults that were found, sorted by block ID. Each block appears at most once. */
  readonly faults: readonly SourceFault[];

  constructor(faults: readonly SourceFault[], options?: ErrorOptions) {
    const list = faults.map(({ block, kind }) => `${block}:${kind}`).join(",");
    super(`cannot merge missing or corrupt blocks: blocks=${list}`, options);
    this.faults = faults;
  }
}

/**
 * Classifies an error that occurred while reading a block. Returns undefined if the error says
 * nothing about the block's object.
 */
export function faultOf(block: string, error: unknown): SourceFault | undefined {
  const failureClass = failureClassOf(error);
  if (failureClass === "too_large") return undefined;
  if (failureClass === "transient") return { block, kind: "unreadable", reason: (error as Error).message };
  if (error instanceof NotFoundError) return { block, kind: "missing", reason: error.message };
  if (error instanceof DataLossError) return { block, kind: "corrupt", reason: error.message };
  return undefined;
}
