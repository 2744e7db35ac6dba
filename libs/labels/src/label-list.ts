import { InvalidArgumentError } from "@hearth/errors";

/**
 * The maximum total size, in characters, of the label names or values that a query may return. The
 * main thread has to process these strings, so a longer list would delay other clients. The limit
 * allows for about 100,000 pod names.
 */
export const MAX_LABEL_LIST_SIZE = 8 * 2 ** 20;

/** The fixed cost of handling a string, in characters, which is charged for each list entry. */
const ENTRY_OVERHEAD = 32;

/** Returns how much a label name or value counts towards {@link MAX_LABEL_LIST_SIZE}. */
export function labelListEntrySize(text: string): number {
  return text.length + ENTRY_OVERHEAD;
}

/**
 * Checks the total size of the distinct label names or values that a query has found so far.
 *
 * @throws {InvalidArgumentError} if `size` exceeds {@link MAX_LABEL_LIST_SIZE}.
 */
export function checkLabelListSize(size: number): void {
  if (size <= MAX_LABEL_LIST_SIZE) return;
  throw new InvalidArgumentError(
    `too many label names or values match: the list is limited to ${MAX_LABEL_LIST_SIZE} characters, counting ` +
      `${ENTRY_OVERHEAD} extra for each entry. Add matchers or shorten the time range`,
  );
}
