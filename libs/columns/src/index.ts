export { Arena, heap, type Memory } from "./arena.ts";
export { ByteReader, ByteWriter } from "./bytes.ts";
export { copied, grown, picked } from "./arrays.ts";
export {
  clampTotal,
  type ExactColumn,
  exactColumnFromBigInts,
  ExactSums,
  exactToBigInt,
  LARGEST,
  LARGEST_HIGH,
  WORD,
} from "./exact-column.ts";
export {
  MAX_VARINT_BYTES,
  MAX_VARINT32_BYTES,
  MAX_VARINT53_BYTES,
  VarintReader,
  writeVarint,
} from "./varint.ts";
export { keepHiddenClass } from "./keep-hidden-class.ts";
