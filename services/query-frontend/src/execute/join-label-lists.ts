import { checkLabelListSize, labelListEntrySize, MAX_LABEL_LIST_SIZE } from "@hearth/labels";
import { type Clock, TimeSlicer } from "@hearth/runtime";

/**
 * Concatenates lists of label names or values. The merge step removes duplicates later, so we only
 * remove them here if the result would otherwise exceed the size limit.
 *
 * @throws {InvalidArgumentError} if the result exceeds the size limit even without duplicates.
 */
export async function joinLabelLists(lists: readonly (readonly string[])[], clock: Clock): Promise<string[]> {
  if (fitsWithDuplicates(lists)) return lists.flat();
  const slicer = new TimeSlicer(clock);
  const distinct = new Set<string>();
  let size = 0;
  for (const list of lists) {
    await slicer.yieldIfDue();
    for (const text of list) {
      if (distinct.has(text)) continue;
      checkLabelListSize((size += labelListEntrySize(text)));
      distinct.add(text);
    }
  }
  return [...distinct];
}

function fitsWithDuplicates(lists: readonly (readonly string[])[]): boolean {
  let size = 0;
  return lists.every((list) =>
    list.every((text) => (size += labelListEntrySize(text)) <= MAX_LABEL_LIST_SIZE),
  );
}
