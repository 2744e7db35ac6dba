import { invariant } from "@hearth/errors";
import {
  ENTRY_TYPES,
  entrySizeBytes,
  type ChainFunction,
  type LogEntry,
  type LogPosition,
  type UnchainedEntry,
} from "@hearth/raft";
import { ByteReader, ByteWriter } from "@hearth/columns";
import { MAX_FRAME_BYTES, MAX_PAYLOAD_BYTES, InvalidFrameError } from "./frame.ts";

/**
 * Encodes the entries of an Append message; see `raft.proto` for the layout. Indexes are omitted,
 * because they are consecutive and can be derived from the message's `prev` position. The code is
 * written by hand because entries make up most of the traffic, and generated code would be several
 * times slower.
 */

/** Upper bound for the size of an entry without its payload. */
const ENTRY_HEAD_BYTES = 20;

/**
 * Encodes consecutive log entries, starting with the entry directly after `prev`.
 *
 * @throws {InvariantError} if the indexes are not consecutive, or a payload is too large.
 */
export function encodeEntries(prev: LogPosition, entries: readonly LogEntry[]): Uint8Array {
  if (entries.length === 0) return new Uint8Array(0);
  const payloadBytes = entries.reduce((sum, { payload }) => sum + payload.length, 0);
  const out = new ByteWriter(payloadBytes + entries.length * ENTRY_HEAD_BYTES);
  let index = prev.index;
  for (const entry of entries) {
    invariant(entry.index === ++index, "entries of an Append must be consecutive");
    invariant(entry.payload.length <= MAX_PAYLOAD_BYTES, "the payload of an entry must fit into a frame");
    out.integer(ENTRY_TYPES.indexOf(entry.type));
    out.integer(entry.term);
    out.uint32(entry.chain);
    out.integer(entry.payload.length);
    out.bytes(entry.payload);
  }
  return out.written();
}

/** Context for validating entries. */
export interface EntryContext {
  readonly prev: LogPosition;
  /** The term of the Append message. None of its entries may have a higher term. */
  readonly term: number;
  readonly chainOf: ChainFunction;
}

/**
 * Decodes log entries and validates their types, sizes, terms and chained checksums. The returned
 * payloads are views into `bytes`.
 *
 * @param field - the field path to use in error messages.
 * @throws {InvalidFrameError} if an entry is invalid.
 */
export function decodeEntries(field: string, bytes: Uint8Array, context: EntryContext): LogEntry[] {
  // Socket data arrives as a Buffer, so we wrap it in the plain Uint8Array that consumers of the
  // payloads expect. The difference matters because `slice` returns a copy for a Uint8Array, but
  // only a view for a Buffer.
  const reader = new ByteReader(new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.byteLength));
  const entries: LogEntry[] = [];
  let before = context.prev;
  let sizeBytes = 0;
  while (!reader.isAtEnd) {
    const name = `${field}[${entries.length}]`;
    const entry = readEntry(name, reader, before);
    checkEntry(name, entry, before, context);
    sizeBytes += entrySizeBytes(entry);
    entries.push(entry);
    if (sizeBytes > MAX_FRAME_BYTES && entries.length > 1) throw new InvalidFrameError(field, "too large");
    before = entry;
  }
  return entries;
}

function readEntry(name: string, reader: ByteReader, before: LogPosition): LogEntry {
  try {
    const type = ENTRY_TYPES[reader.integer()];
    const term = reader.integer();
    const chain = reader.uint32();
    const payload = reader.bytes(reader.integer());
    if (type === undefined) throw new InvalidFrameError(`${name}.type`, "unknown");
    return { index: before.index + 1, term, type, payload, chain };
  } catch (error) {
    if (error instanceof InvalidFrameError) throw error;
    throw new InvalidFrameError(name, "truncated", { cause: error });
  }
}

function checkEntry(
  name: string,
  entry: LogEntry,
  before: LogPosition,
  { term, chainOf }: EntryContext,
): void {
  if (entry.payload.length > MAX_PAYLOAD_BYTES) throw new InvalidFrameError(`${name}.payload`, "too large");
  if (!Number.isSafeInteger(entry.index)) throw new InvalidFrameError(`${name}.index`, "out of range");
  if (entry.term < before.term) throw new InvalidFrameError(`${name}.term`, "less than the previous entry's");
  if (entry.term > term) throw new InvalidFrameError(`${name}.term`, "greater than the message's term");
  const unchained: UnchainedEntry = entry;
  if (chainOf(before.chain, unchained) !== entry.chain) {
    throw new InvalidFrameError(`${name}.chain`, "the entry does not follow the previous one");
  }
}
