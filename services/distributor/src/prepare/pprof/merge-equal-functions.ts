import type { WorkingProfile } from "@hearth/formats/normalize";
import { finish, mix, SlotTable, StringInterner } from "@hearth/symbols";

/**
 * Makes all lines refer to the first of several functions that renaming has made equal, such as the
 * instances of a generic Go function. Their locations and stacks then merge like any other
 * duplicates, so that their values are summed before negative sums are dropped.
 */
export function mergeEqualFunctions(profile: WorkingProfile): void {
  const { functions, lines } = profile.pprof;
  const { name, systemName, filename, startLine, count } = functions;
  const string = firstEqualStrings(profile);
  const first = profile.memory.uint32(count);
  const table = new SlotTable(count, profile.memory);
  let index = 1;
  const isEqual = (other: number): boolean =>
    name[other] === name[index] &&
    systemName[other] === systemName[index] &&
    filename[other] === filename[index] &&
    startLine[other] === startLine[index];
  for (; index < count; index++) {
    name[index] = string[name[index]!]!;
    systemName[index] = string[systemName[index]!]!;
    filename[index] = string[filename[index]!]!;
    const hash = finish(
      mix(mix(mix(mix(0, name[index]!), systemName[index]!), filename[index]!), startLine[index]!),
    );
    const known = table.find(hash, isEqual);
    if (known < 0) table.put(hash, index);
    first[index] = known < 0 ? index : known;
  }
  if (table.count === count - 1) return;
  const { functionIndex } = lines;
  for (let line = 0; line < lines.count; line++) functionIndex[line] = first[functionIndex[line]!]!;
}

/**
 * Maps each string to the first one that has become equal to it, or to itself. To save time, we
 * compare only strings that have the same length as some rewritten string.
 */
function firstEqualStrings(profile: WorkingProfile): Uint32Array {
  const { bytes, stringStart, stringEnd, stringCount, changedStrings, memory } = profile;
  const lengths = new Set(changedStrings.map((index) => stringEnd[index]! - stringStart[index]!));
  const interner = new StringInterner(memory, changedStrings.length);
  const firstOfId = memory.uint32(stringCount + 1);
  const first = memory.uint32(stringCount);
  for (let index = 1; index < stringCount; index++) {
    const start = stringStart[index]!;
    const end = stringEnd[index]!;
    first[index] = lengths.has(end - start)
      ? (firstOfId[interner.intern(bytes, start, end)] ||= index)
      : index;
  }
  return first;
}
