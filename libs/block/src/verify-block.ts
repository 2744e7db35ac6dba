import { crc32 } from "node:zlib";
import { DataLossError } from "@hearth/errors";
import type { BlockMeta, DatasetMeta } from "./block-meta.ts";
import type { RangeReader } from "./dataset-reader.ts";
import { fetchBlockMeta } from "./fetch-block-meta.ts";
import { faultOf, type SourceFault } from "./merge/faulty-sources-error.ts";

/** A block is verified in reads of this size, one after another. */
export const VERIFY_READ_BYTES = 4 << 20;

/**
 * Reads a whole block, and compares it with its checksums. Nothing is decompressed.
 *
 * @returns the stored metadata, and those of its datasets that are corrupt.
 * @throws {DataLossError} if the metadata is corrupt, or that of another block.
 * @throws any error of `reader`.
 */
export async function verifyBlock(
  reader: RangeReader,
  block: Pick<BlockMeta, "id" | "sizeBytes">,
  signal: AbortSignal,
): Promise<{ meta: BlockMeta; corrupt: DatasetMeta[] }> {
  const { meta } = await fetchBlockMeta(reader, block, signal);
  if (meta.id !== block.id) throw new DataLossError(`block: the object holds another block: id=${meta.id}`);
  const sections = meta.datasets
    .flatMap((dataset) => dataset.sections.map((section) => ({ ...section, dataset })))
    .sort((a, b) => a.offset - b.offset);
  const corrupt = new Set<DatasetMeta>();
  let buffer: Uint8Array = new Uint8Array();
  let bufferOffset = 0;
  for (const { offset, sizeBytes, crc, dataset } of sections) {
    let actual = 0;
    for (let at = offset, end = offset + sizeBytes; at < end;) {
      if (at < bufferOffset || at >= bufferOffset + buffer.length) {
        buffer = await reader.read(at, Math.min(VERIFY_READ_BYTES, block.sizeBytes - at), signal);
        bufferOffset = at;
        if (buffer.length === 0)
          throw new DataLossError("block: a section lies beyond the end of the object");
      }
      const bytes = buffer.subarray(at - bufferOffset, end - bufferOffset);
      actual = crc32(bytes, actual);
      at += bytes.length;
    }
    if (actual !== crc) corrupt.add(dataset);
  }
  return { meta, corrupt: [...corrupt] };
}

/** Like {@link verifyBlock}, but returns why the block cannot be relied on, or an empty list. */
export async function faultsOfBlock(
  reader: RangeReader,
  block: Pick<BlockMeta, "id" | "sizeBytes">,
  signal: AbortSignal,
): Promise<SourceFault[]> {
  const check = async (): Promise<void> => {
    const { corrupt } = await verifyBlock(reader, block, signal);
    if (corrupt.length > 0) throw new DataLossError(`block: checksums do not match: block=${block.id}`);
  };
  try {
    // One bad read is not enough to blame a block.
    await check().catch(check);
    return [];
  } catch (error) {
    const fault = faultOf(block.id, error);
    if (!fault) throw error;
    return [fault];
  }
}
