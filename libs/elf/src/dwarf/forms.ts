/** The encodings of attribute values. Source: DWARF 5, section 7.5.6, and the GNU extensions. */
import type { Cursor } from "../cursor.ts";

export const Form = {
  addr: 0x01,
  block2: 0x03,
  block4: 0x04,
  data2: 0x05,
  data4: 0x06,
  data8: 0x07,
  string: 0x08,
  block: 0x09,
  block1: 0x0a,
  data1: 0x0b,
  flag: 0x0c,
  sdata: 0x0d,
  strp: 0x0e,
  udata: 0x0f,
  refAddr: 0x10,
  ref1: 0x11,
  ref2: 0x12,
  ref4: 0x13,
  ref8: 0x14,
  refUdata: 0x15,
  indirect: 0x16,
  secOffset: 0x17,
  exprloc: 0x18,
  flagPresent: 0x19,
  strx: 0x1a,
  addrx: 0x1b,
  refSup4: 0x1c,
  strpSup: 0x1d,
  data16: 0x1e,
  lineStrp: 0x1f,
  refSig8: 0x20,
  implicitConst: 0x21,
  loclistx: 0x22,
  rnglistx: 0x23,
  refSup8: 0x24,
  strx1: 0x25,
  strx2: 0x26,
  strx3: 0x27,
  strx4: 0x28,
  addrx1: 0x29,
  addrx2: 0x2a,
  addrx3: 0x2b,
  addrx4: 0x2c,
  gnuAddrIndex: 0x1f01,
  gnuStrIndex: 0x1f02,
  gnuRefAlt: 0x1f20,
  gnuStrpAlt: 0x1f21,
} as const;

export const ADDRESS_BYTES = 8;
/** The size of a form whose values differ in length. */
export const VARIABLE = -1;

/** These properties of a compilation unit decide the sizes of forms. */
export interface Encoding {
  readonly version: number;
  readonly offsetBytes: 4 | 8;
}

const FIXED_SIZES = new Map<number, number>(
  (
    [
      [0, [Form.flagPresent, Form.implicitConst]],
      [1, [Form.data1, Form.flag, Form.ref1, Form.strx1, Form.addrx1]],
      [2, [Form.data2, Form.ref2, Form.strx2, Form.addrx2]],
      [3, [Form.strx3, Form.addrx3]],
      [4, [Form.data4, Form.ref4, Form.refSup4, Form.strx4, Form.addrx4]],
      [8, [Form.addr, Form.data8, Form.ref8, Form.refSig8, Form.refSup8]],
      [16, [Form.data16]],
    ] as const
  ).flatMap(([size, forms]) => forms.map((form) => [form, size] as const)),
);

const OFFSET_FORMS = new Set<number>([
  Form.strp,
  Form.refAddr,
  Form.secOffset,
  Form.strpSup,
  Form.lineStrp,
  Form.gnuRefAlt,
  Form.gnuStrpAlt,
]);

/** Returns the number of bytes of a form's values, or {@link VARIABLE}. */
export function sizeOfForm(form: number, { version, offsetBytes }: Encoding): number {
  if (form === Form.refAddr && version === 2) return ADDRESS_BYTES;
  return OFFSET_FORMS.has(form) ? offsetBytes : (FIXED_SIZES.get(form) ?? VARIABLE);
}

/**
 * Reads a value as a number. For a string or a block, that is its position.
 *
 * @param size - the result of {@link sizeOfForm}.
 */
export function readForm(input: Cursor, form: number, size: number): number {
  if (size !== VARIABLE) return form === Form.addr ? input.address() : input.uint(size);
  switch (form) {
    case Form.string:
      return input.skipText();
    case Form.exprloc:
    case Form.block:
      return input.skip(input.unsigned());
    case Form.block1:
      return input.skip(input.uint8());
    case Form.block2:
      return input.skip(input.uint(2));
    case Form.block4:
      return input.skip(input.uint32());
    case Form.sdata:
      return input.signed();
    case Form.udata:
    case Form.refUdata:
    case Form.strx:
    case Form.addrx:
    case Form.loclistx:
    case Form.rnglistx:
    case Form.gnuAddrIndex:
    case Form.gnuStrIndex:
      return input.unsigned();
    default:
      throw input.corrupt(`it uses the unknown form 0x${form.toString(16)}`);
  }
}

/** Reads the length that starts a unit or a line program, and returns where that ends. */
export function readExtent(input: Cursor): { end: number; offsetBytes: 4 | 8 } {
  const first = input.uint32();
  const is64Bit = first === 0xffffffff;
  const length = is64Bit ? input.uint(8) : first;
  if (length > input.bytes.length - input.position) throw input.corrupt("a unit is longer than the section");
  return { end: (input.position + length) | 0, offsetBytes: is64Bit ? 8 : 4 };
}
