/**
 * Verifies the table files of a LevelDB store before it is opened. We have to do this ourselves,
 * because LevelDB skips verification when it is used through the `level` package. A flipped bit
 * would either be returned as valid data or trigger an assertion that crashes the process.
 *
 * A table file consists of blocks followed by a 48-byte footer. The footer points to the index
 * block and the meta index block, which together list all other blocks. Every block is followed by
 * a 1-byte compression type and a 4-byte masked CRC-32C. The checksum covers both the block and the
 * type.
 *
 * Source: LevelDB, doc/table_format.md.
 */
import { readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { MAX_VARINT53_BYTES, VarintReader } from "@hearth/columns";
import { KvUnreadableError } from "./kv-store.ts";

const TABLE_NAME = /\.(?:ldb|sst)$/;
const FOOTER_BYTES = 48;
const TRAILER_BYTES = 5;
const MAGIC = 0xdb47_7524_8b80_fb57n;
const UNCOMPRESSED = 0;
const CRC_MASK = 0xa282_ead8;

interface BlockHandle {
  readonly offset: number;
  readonly sizeBytes: number;
}

/**
 * Verifies all table files in a directory. A missing or empty directory is not an error.
 *
 * A truncated table is not treated as an error either, because it may be a harmless leftover from a
 * full disk or a killed process. LevelDB deletes such leftovers when it opens the store. The store
 * is corrupt only if a truncated table still exists after that.
 *
 * @returns the file names of the truncated tables.
 * @throws {KvUnreadableError} if a table is corrupt in any other way. The message names the file.
 */
export async function checkLevelTables(directory: string): Promise<string[]> {
  const torn: string[] = [];
  for (const name of await tableNames(directory)) {
    const table = await readFile(join(directory, name));
    const problem = tableProblem(table);
    if (!hasFooter(table)) torn.push(name);
    else if (problem !== undefined) throw corruptTable(name, problem);
  }
  return torn;
}

export function corruptTable(name: string, problem: string): KvUnreadableError {
  return new KvUnreadableError(`corrupt LevelDB table: file=${name} problem=${problem}`);
}

/** Describes what is wrong with a table, or returns undefined if it is intact. */
export function tableProblem(table: Uint8Array): string | undefined {
  if (!hasFooter(table)) return "no footer";
  const footer = table.subarray(table.length - FOOTER_BYTES);
  const reader = readerOf(footer);
  try {
    const metaIndex = readHandle(reader);
    const index = readHandle(reader);
    const blocks = [...handlesIn(table, metaIndex), ...handlesIn(table, index)];
    for (const block of blocks) checkedBlock(table, block);
    return undefined;
  } catch (error) {
    if (error instanceof RangeError) return error.message;
    throw error;
  }
}

/** LevelDB uses CRC-32C (Castagnoli). `crc32` from `node:zlib` has a different polynomial. */
const POLYNOMIAL = 0x82f6_3b78;

const TABLE = new Uint32Array(256);
for (let byte = 0; byte < 256; byte++) {
  let crc = byte;
  for (let bit = 0; bit < 8; bit++) crc = (crc >>> 1) ^ (crc & 1 ? POLYNOMIAL : 0);
  TABLE[byte] = crc;
}

/** Returns the CRC-32C of `bytes` as an unsigned 32-bit integer. */
export function crc32c(bytes: Uint8Array): number {
  let crc = 0xffff_ffff;
  for (let at = 0; at < bytes.length; at++) crc = (crc >>> 8) ^ TABLE[(crc ^ bytes[at]!) & 0xff]!;
  return ~crc >>> 0;
}

function hasFooter(table: Uint8Array): boolean {
  return table.length >= FOOTER_BYTES && view(table).getBigUint64(table.length - 8, true) === MAGIC;
}

async function tableNames(directory: string): Promise<string[]> {
  try {
    return (await readdir(directory)).filter((name) => TABLE_NAME.test(name)).toSorted();
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return [];
    throw error;
  }
}

/**
 * Yields the handle (offset and size) of every block that an index block lists. Each index entry
 * consists of a prefix-compressed key and a handle. The entries are followed by LevelDB's restart
 * points, which we skip.
 */
function* handlesIn(table: Uint8Array, handle: BlockHandle): Generator<BlockHandle> {
  const block = checkedBlock(table, handle);
  if (table[handle.offset + handle.sizeBytes] !== UNCOMPRESSED) throw new RangeError("compressed index");
  if (block.length < 4) throw new RangeError("index too short");
  const restartCount = view(block).getUint32(block.length - 4, true);
  const reader = readerOf(block.subarray(0, Math.max(0, block.length - 4 - 4 * restartCount)));
  while (reader.position < reader.bytes.length) {
    // Skip the length of the prefix that this key shares with the previous key.
    reader.number(MAX_VARINT53_BYTES);
    const keyBytes = reader.number(MAX_VARINT53_BYTES);
    const valueBytes = reader.number(MAX_VARINT53_BYTES);
    skip(reader, keyBytes);
    const end = reader.position + valueBytes;
    yield readHandle(reader);
    skip(reader, end - reader.position);
  }
}

/**
 * Returns the contents of a block after verifying its checksum.
 *
 * @throws {RangeError} if the block extends past the end of the table or its checksum is wrong.
 */
function checkedBlock(table: Uint8Array, { offset, sizeBytes }: BlockHandle): Uint8Array {
  const end = offset + sizeBytes + TRAILER_BYTES;
  if (end > table.length - FOOTER_BYTES) throw new RangeError("block out of range");
  const stored = view(table).getUint32(end - 4, true);
  if (stored !== masked(crc32c(table.subarray(offset, end - 4)))) throw new RangeError("wrong checksum");
  return table.subarray(offset, offset + sizeBytes);
}

/**
 * Applies LevelDB's mask to a CRC. LevelDB masks the checksums that it stores, because a CRC is
 * less reliable when computed over data that itself contains CRCs.
 */
function masked(crc: number): number {
  return (((crc >>> 15) | (crc << 17)) + CRC_MASK) >>> 0;
}

function readHandle(reader: VarintReader): BlockHandle {
  return { offset: reader.number(MAX_VARINT53_BYTES), sizeBytes: reader.number(MAX_VARINT53_BYTES) };
}

function view(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

function readerOf(bytes: Uint8Array): VarintReader {
  return new VarintReader(bytes, () => new RangeError("number cut short"));
}

function skip(reader: VarintReader, count: number): void {
  reader.position += count;
  if (count < 0 || reader.position > reader.bytes.length) throw new RangeError("index entry cut short");
}
