export { Arena, heap, type Memory } from "./arena.ts";
export { ByteReader, ByteWriter } from "./bytes.ts";
export { copied, grown } from "./grown.ts";
export { picked } from "./picked.ts";
export {
  ExactSums,
  exactColumnFromBigInts,
  exactToBigInt,
  LARGEST,
  LARGEST_HIGH,
  WORD,
  type ExactColumn,
} from "./exact/exact-column.ts";
export { clampTotal } from "./exact/clamp-total.ts";
export {
  MAX_VARINT_BYTES,
  MAX_VARINT32_BYTES,
  MAX_VARINT53_BYTES,
  VarintReader,
  writeVarint,
} from "./varint.ts";
export { keepHiddenClass } from "./keep-hidden-class.ts";
