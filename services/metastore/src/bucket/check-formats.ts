import { FailedPreconditionError } from "@hearth/errors";
import type { ObjectStore } from "@hearth/object-store";
import { mapAhead, type Clock, type Random } from "@hearth/runtime";
import { listBlockObjects, type ListedObject } from "./list-blocks.ts";
import { CONCURRENT_META_READS, readBlock, type ReadOutcome } from "./read-block.ts";

/**
 * Checks the format of every block in the bucket, or of as many as it can until `stop` is aborted.
 *
 * @throws {FailedPreconditionError} at the first block that this build cannot read.
 */
export async function expectReadableBucket(
  deps: { objectStore: Pick<ObjectStore, "getRange" | "list">; clock: Clock; random: Random },
  stop: AbortSignal,
  onChecked: () => void = () => {},
): Promise<void> {
  const read = async (object: ListedObject) => readBlock(deps, object, stop);
  try {
    for await (const outcome of mapAhead(listBlockObjects(deps, stop), CONCURRENT_META_READS, read)) {
      expectSupported(outcome);
      onChecked();
    }
  } catch (error) {
    if (error instanceof FailedPreconditionError || !stop.aborted) throw error;
  }
}

/**
 * Throws if this build cannot read a block's format. Unlike a corrupt block, one of another format
 * cannot be skipped: its profiles are intact, and it may have replaced other blocks.
 */
export function expectSupported(outcome: ReadOutcome): void {
  if (outcome.type === "rejected" && outcome.rejection.kind === "unsupported")
    throw new FailedPreconditionError(outcome.rejection.reason);
}
