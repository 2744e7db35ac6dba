/**
 * An entry in `.debug_info` starts with the code of an abbreviation, which lists its attributes and
 * their forms. Source: DWARF 5, section 7.5.3.
 */
import { grown } from "@hearth/columns";
import type { Budget } from "../budget.ts";
import type { Cursor } from "../cursor.ts";
import type { Table } from "../table.ts";
import { Form, readForm, sizeOfForm, VARIABLE, type Encoding } from "./forms.ts";

/** The index in `Attributes` of each attribute that we use. All other attributes share index 0. */
export const Attr = {
  name: 1,
  linkageName: 2,
  abstractOrigin: 3,
  specification: 4,
  lowPc: 5,
  highPc: 6,
  ranges: 7,
  callFile: 8,
  callLine: 9,
  lineProgram: 10,
  directory: 11,
  language: 12,
  stringOffsetsBase: 13,
  addressesBase: 14,
  rangeListsBase: 15,
  splitFile: 16,
} as const;

const ATTR_BY_CODE = new Map<number, number>([
  [0x03, Attr.name],
  [0x6e, Attr.linkageName],
  [0x2007, Attr.linkageName],
  [0x31, Attr.abstractOrigin],
  [0x47, Attr.specification],
  [0x11, Attr.lowPc],
  [0x12, Attr.highPc],
  [0x55, Attr.ranges],
  [0x58, Attr.callFile],
  [0x59, Attr.callLine],
  [0x10, Attr.lineProgram],
  [0x1b, Attr.directory],
  [0x13, Attr.language],
  [0x72, Attr.stringOffsetsBase],
  [0x73, Attr.addressesBase],
  [0x74, Attr.rangeListsBase],
  [0x76, Attr.splitFile],
  [0x2130, Attr.splitFile],
]);

/** Classifies an entry. A `declaration` is a function without code. */
export const Kind = { other: 0, declaration: 1, function: 2, inlinedCall: 3 } as const;

const TAG_INLINED_SUBROUTINE = 0x1d;
const TAG_SUBPROGRAM = 0x2e;
const MAX_CODE = 1 << 20;
const MAX_ATTRIBUTES = 255;
const HAS_CHILDREN = 4;
/** The estimated memory of an `Abbreviations` object, apart from the contents of its arrays. */
const TABLE_BYTES = 512;

/** The attributes of one entry. The object is reused for many entries. */
export class Attributes {
  /** The form of each attribute's value, or 0 if the entry has no such attribute. */
  readonly forms = new Uint16Array(Attr.splitFile + 1);
  readonly values = new Float64Array(Attr.splitFile + 1);

  has(attr: number): boolean {
    return this.forms[attr] !== 0;
  }

  /** Returns 0 if the attribute is missing. */
  get(attr: number): number {
    return this.forms[attr] === 0 ? 0 : this.values[attr]!;
  }
}

/** One table of abbreviations. An abbreviation is identified by its position in the table. */
export class Abbreviations {
  /**
   * Pairs of bit-packed numbers. An abbreviation starts with (kind and attribute count, total
   * size). One pair per attribute follows: (form, `Attr` index and size, implicit value). Sizes are
   * in bytes plus 1, so that `VARIABLE` is stored as 0.
   */
  readonly #data: Uint32Array;
  readonly #byCode: Uint32Array;
  readonly #encoding: Encoding;

  /** @param scratch - a table of width 2, whose contents are replaced. */
  constructor(input: Cursor, encoding: Encoding, scratch: Table, budget: Budget) {
    let byCode = new Uint32Array(0);
    scratch.count = 0;
    scratch.add(0, 0);
    for (let code = input.unsigned(); code !== 0; code = input.unsigned()) {
      if (code > MAX_CODE) throw input.corrupt(`it has the code ${code}`);
      byCode = grown(byCode, code + 1, budget);
      byCode[code] = 2 * scratch.count;
      addAbbreviation(input, encoding, scratch);
    }
    budget.take(8 * scratch.count + TABLE_BYTES);
    this.#data = scratch.data.slice(0, 2 * scratch.count);
    this.#byCode = byCode;
    this.#encoding = encoding;
  }

  /**
   * Reads the next entry's code, and returns its abbreviation, or 0 at the end of a list of
   * children.
   */
  next(input: Cursor): number {
    const code = input.unsigned();
    if (code === 0) return 0;
    const abbreviation = code < this.#byCode.length ? this.#byCode[code]! : 0;
    if (abbreviation === 0) throw input.corrupt(`an entry has the unknown code ${code}`);
    return abbreviation;
  }

  kind(abbreviation: number): number {
    return this.#data[abbreviation]! & 3;
  }

  hasChildren(abbreviation: number): boolean {
    return (this.#data[abbreviation]! & HAS_CHILDREN) !== 0;
  }

  skip(input: Cursor, abbreviation: number): void {
    const data = this.#data;
    const totalBytes = data[abbreviation + 1]! - 1;
    if (totalBytes !== VARIABLE) return void input.skip(totalBytes);
    const end = abbreviation + 2 + 2 * (data[abbreviation]! >>> 8);
    for (let at = abbreviation + 2; at < end; at += 2) {
      const size = (data[at]! >>> 24) - 1;
      if (size !== VARIABLE) input.skip(size);
      else if ((data[at]! & 0xffff) !== Form.indirect) readForm(input, data[at]! & 0xffff, size);
      else this.#readIndirect(input, input.unsigned());
    }
  }

  read(input: Cursor, abbreviation: number, { forms, values }: Attributes): void {
    const data = this.#data;
    const end = abbreviation + 2 + 2 * (data[abbreviation]! >>> 8);
    for (let attr = 0; attr < forms.length; attr++) forms[attr] = 0;
    for (let at = abbreviation + 2; at < end; at += 2) {
      let form = data[at]! & 0xffff;
      const attr = (data[at]! >>> 16) & 0xff;
      if (form === Form.implicitConst) values[attr] = data[at + 1]!;
      else if (form === Form.indirect) values[attr] = this.#readIndirect(input, (form = input.unsigned()));
      else values[attr] = readForm(input, form, (data[at]! >>> 24) - 1);
      forms[attr] = form;
    }
  }

  #readIndirect(input: Cursor, form: number): number {
    return readForm(input, form, sizeOfForm(form, this.#encoding));
  }
}

function addAbbreviation(input: Cursor, encoding: Encoding, table: Table): void {
  const tag = input.unsigned();
  const children = input.uint8() === 0 ? 0 : HAS_CHILDREN;
  const head = table.add(0, 0);
  let totalBytes = 0;
  let hasCode = false;
  for (;;) {
    const attr = ATTR_BY_CODE.get(input.unsigned()) ?? 0;
    const form = input.unsigned();
    if (form === 0) break;
    if (form > 0xffff || table.count - head > MAX_ATTRIBUTES)
      throw input.corrupt("an abbreviation is invalid");
    const size = sizeOfForm(form, encoding);
    table.add(form | (attr << 16) | ((size + 1) << 24), form === Form.implicitConst ? input.signed() : 0);
    totalBytes = totalBytes === VARIABLE || size === VARIABLE ? VARIABLE : totalBytes + size;
    hasCode ||= attr === Attr.lowPc || attr === Attr.ranges;
  }
  table.data[2 * head] = kindOf(tag, hasCode) | children | ((table.count - head - 1) << 8);
  table.data[2 * head + 1] = totalBytes + 1;
}

function kindOf(tag: number, hasCode: boolean): number {
  if (tag === TAG_SUBPROGRAM) return hasCode ? Kind.function : Kind.declaration;
  return tag === TAG_INLINED_SUBROUTINE && hasCode ? Kind.inlinedCall : Kind.other;
}
