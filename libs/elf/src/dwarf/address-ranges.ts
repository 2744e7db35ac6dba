/** Reads which code a DWARF entry covers. Source: DWARF 5, section 2.17, and DWARF 4, 2.17.3. */
import { addressOf } from "../addresses.ts";
import { Attr, type Attributes } from "./abbreviations.ts";
import type { Unit } from "./dwarf-file.ts";
import { Form } from "./forms.ts";

type RangeVisitor = (start: number, end: number) => void;

const Entry = {
  end: 0,
  baseIndex: 1,
  indexAndIndex: 2,
  indexAndLength: 3,
  offsets: 4,
  base: 5,
  startAndEnd: 6,
  startAndLength: 7,
} as const;

/** In `.debug_ranges`, a pair with this start sets the base address. */
const BASE_ADDRESS_MARKER = addressOf(0xffffffff, 0xffffffff);

/** Visits the ranges of an entry, including empty ones. Returns the size of its list in bytes. */
export function forEachRange(unit: Unit, entry: Attributes, visit: RangeVisitor): number {
  if (entry.has(Attr.ranges)) {
    const base = unit.addressOf(unit.root, Attr.lowPc) ?? 0;
    return (unit.version < 5 ? visitPairs : visitList)(unit, entry, base, visit);
  }
  const start = unit.addressOf(entry, Attr.lowPc) ?? 0;
  visit(start, unit.addressOf(entry, Attr.highPc) ?? start + entry.get(Attr.highPc));
  return 0;
}

function visitPairs(unit: Unit, entry: Attributes, unitBase: number, visit: RangeVisitor): number {
  const first = entry.get(Attr.ranges);
  const input = unit.file.sections.ranges.seek(first);
  for (let base = unitBase; ;) {
    const start = input.address();
    const end = input.address();
    if (start === 0 && end === 0) return input.position - first;
    if (start === BASE_ADDRESS_MARKER) base = end;
    else visit(base + start, base + end);
  }
}

function visitList(unit: Unit, entry: Attributes, unitBase: number, visit: RangeVisitor): number {
  const input = unit.file.sections.rnglists;
  let first = entry.get(Attr.ranges);
  if (entry.forms[Attr.ranges] === Form.rnglistx) {
    const table = unit.root.get(Attr.rangeListsBase);
    first = table + input.seek(table + first * unit.offsetBytes).uint(unit.offsetBytes);
  }
  input.seek(first);
  for (let base = unitBase; ;) {
    const kind = input.uint8();
    if (kind === Entry.end) return input.position - first;
    if (kind === Entry.offsets) visit(base + input.unsigned(), base + input.unsigned());
    else if (kind === Entry.base) base = input.address();
    else if (kind === Entry.baseIndex) base = unit.indexedAddress(input.unsigned());
    else if (kind === Entry.startAndEnd) visit(input.address(), input.address());
    else if (kind === Entry.indexAndIndex)
      visit(unit.indexedAddress(input.unsigned()), unit.indexedAddress(input.unsigned()));
    else if (kind === Entry.startAndLength || kind === Entry.indexAndLength) {
      const start = kind === Entry.startAndLength ? input.address() : unit.indexedAddress(input.unsigned());
      visit(start, start + input.unsigned());
    } else throw input.corrupt(`a range has the unknown kind ${kind}`);
  }
}
