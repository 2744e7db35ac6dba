import { crc32 } from "node:zlib";

import { ENTRY_TYPES, type LogPosition, type UnchainedEntry } from "../../src/index.ts";

/**
 * Computes the chain checksum in the same way as the metastore, as a CRC-32 over the previous
 * checksum and the whole entry.
 */
export function chainOf(chainBefore: number, { term, index, type, payload }: UnchainedEntry): number {
  const head = new DataView(new ArrayBuffer(21));
  head.setUint32(0, chainBefore);
  head.setBigUint64(4, BigInt(term));
  head.setBigUint64(12, BigInt(index));
  head.setUint8(20, ENTRY_TYPES.indexOf(type));
  return crc32(payload, crc32(new Uint8Array(head.buffer)));
}

/** The log position of the initial snapshot, from which every member of a new cluster starts. */
export const bootstrap: LogPosition = { index: 1, term: 1, chain: 1 };
