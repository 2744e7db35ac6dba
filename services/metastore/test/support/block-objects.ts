import { crc32 } from "node:zlib";
import { encodeBlockMeta, type BlockMeta } from "@hearth/block";
import { blockObjectKey, type ObjectStore } from "@hearth/object-store";
import { block } from "./blocks.ts";

/**
 * A block object for tests. Its metadata and trailer are valid, but its data sections are just
 * filler, because the metastore tests do not read them.
 */
export interface BlockObject {
  readonly key: string;
  readonly bytes: Uint8Array;
  readonly meta: BlockMeta;
}

/** The size of the trailer at the end of a block object. See `docs/internals/block-format.md`. */
const TRAILER_SIZE_BYTES = 32;

const FILLER = 0x5a;

const { signal } = new AbortController();

/** Builds the bucket object for a block. The same arguments always produce the same object. */
export function blockObject(id: string, fields: Partial<BlockMeta> = {}): BlockObject {
  const meta = sized(block(id, fields));
  return { key: blockObjectKey(meta), bytes: objectBytes(meta), meta };
}

/** Like {@link blockObject}, but the checksums of the sections match their filler. */
export function checksummedObject(id: string, fields: Partial<BlockMeta> = {}): BlockObject {
  const datasets = block(id, fields).datasets.map((dataset) => ({
    ...dataset,
    sections: dataset.sections.map((section) => ({
      ...section,
      crc: crc32(Buffer.alloc(section.sizeBytes, FILLER)),
    })),
  }));
  return blockObject(id, { ...fields, datasets });
}

/**
 * Encodes a block object with exactly the given metadata. `meta.sizeBytes` is written as is, even
 * if it does not match the object's real size.
 */
export function objectBytes(meta: BlockMeta): Uint8Array {
  const encoded = encodeBlockMeta(meta);
  const metaOffset = bodyBytes(meta);
  const bytes = new Uint8Array(metaOffset + encoded.length + TRAILER_SIZE_BYTES);
  bytes.fill(FILLER, 0, metaOffset);
  bytes.set(encoded, metaOffset);
  const trailer = new DataView(bytes.buffer, metaOffset + encoded.length);
  trailer.setBigUint64(0, BigInt(metaOffset), true);
  trailer.setUint32(8, encoded.length, true);
  trailer.setUint32(12, crc32(encoded), true);
  trailer.setUint32(16, meta.formatVersion, true);
  trailer.setUint32(
    20,
    crc32(bytes.subarray(metaOffset + encoded.length, metaOffset + encoded.length + 20)),
    true,
  );
  bytes.set(new TextEncoder().encode("HEARTHB\n"), metaOffset + encoded.length + 24);
  return bytes;
}

export async function putObjects(
  store: ObjectStore,
  objects: readonly Pick<BlockObject, "key" | "bytes">[],
): Promise<void> {
  for (const { key, bytes } of objects) await store.put(key, bytes, {}, signal);
}

function bodyBytes(meta: BlockMeta): number {
  return Math.max(...meta.datasets.map(({ offset, sizeBytes }) => offset + sizeBytes));
}

/**
 * Returns the metadata with `sizeBytes` set to the object's real size. Changing that field can
 * change the size of the encoded metadata itself, so we repeat until the value is stable.
 */
function sized(meta: BlockMeta): BlockMeta {
  const actual = objectBytes(meta).length;
  return actual === meta.sizeBytes ? meta : sized({ ...meta, sizeBytes: actual });
}
