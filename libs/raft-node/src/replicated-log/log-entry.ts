import { crc32 } from "node:zlib";
import {
  ENTRY_TYPES,
  type EntryType,
  type LogEntry,
  type LogPosition,
  type UnchainedEntry,
} from "@hearth/raft";

/**
 * Encodes and verifies log entries. Each entry carries a chain value, which is a CRC-32 over the
 * entry's content and the previous chain value. The chain value therefore acts as a checksum of the
 * whole log up to that entry. It lets us detect corruption, gaps, and entries that belong to a
 * different log.
 */

const VERSION = 1;
/** The size of an entry's header, which holds the version, type, term, index and chain value. */
const HEAD_BYTES = 1 + 1 + 8 + 8 + 4;

/** Creates the entry that follows `before`. */
export function entryAfter(
  before: LogPosition,
  content: { term: number; type: EntryType; payload: Uint8Array },
): LogEntry {
  const index = before.index + 1;
  return { ...content, index, chain: chainValue(before.chain, { ...content, index }) };
}

/** Whether `entry` is intact and directly follows `before`. */
export function follows(entry: LogEntry, before: LogPosition): boolean {
  return (
    entry.index === before.index + 1 &&
    entry.term >= before.term &&
    entry.chain === chainValue(before.chain, entry)
  );
}

export function encodeEntry(entry: LogEntry): Uint8Array {
  const bytes = new Uint8Array(HEAD_BYTES + entry.payload.length);
  const view = new DataView(bytes.buffer);
  view.setUint8(0, VERSION);
  view.setUint8(1, ENTRY_TYPES.indexOf(entry.type));
  view.setBigUint64(2, BigInt(entry.term));
  view.setBigUint64(10, BigInt(entry.index));
  view.setUint32(18, entry.chain);
  bytes.set(entry.payload, HEAD_BYTES);
  return bytes;
}

/**
 * Decodes a log entry, or returns undefined if it is malformed. This does not verify the checksum;
 * use {@link follows} for that.
 */
export function decodeEntry(bytes: Uint8Array): LogEntry | undefined {
  if (bytes.length < HEAD_BYTES) return undefined;
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const type = ENTRY_TYPES[view.getUint8(1)];
  const term = Number(view.getBigUint64(2));
  const index = Number(view.getBigUint64(10));
  if (view.getUint8(0) !== VERSION || type === undefined) return undefined;
  if (!Number.isSafeInteger(term) || !Number.isSafeInteger(index)) return undefined;
  return { index, term, type, chain: view.getUint32(18), payload: bytes.subarray(HEAD_BYTES) };
}

/**
 * Computes an entry's chain value: a CRC-32 over the previous chain value and this entry's term,
 * index, type and payload.
 */
export function chainValue(before: number, entry: UnchainedEntry): number {
  head.setUint32(0, before);
  setUint64(4, entry.term);
  setUint64(12, entry.index);
  head.setUint8(20, ENTRY_TYPES.indexOf(entry.type));
  return crc32(entry.payload, crc32(headBytes));
}

const headBytes = new Uint8Array(21);
const head = new DataView(headBytes.buffer);

function setUint64(offset: number, value: number): void {
  head.setUint32(offset, Math.floor(value / 2 ** 32));
  head.setUint32(offset + 4, value % 2 ** 32);
}
