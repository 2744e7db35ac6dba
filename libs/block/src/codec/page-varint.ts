import { MAX_VARINT32_BYTES, VarintReader } from "@hearth/columns";

/** Returns a reader that reports invalid varints like all other corruption in a Parquet page. */
export function pageReader(bytes: Uint8Array): VarintReader {
  return new VarintReader(bytes, () => new RangeError("varint is truncated or too long"));
}

export function readUint32(reader: VarintReader): number {
  return reader.number(MAX_VARINT32_BYTES) >>> 0;
}
