import type { SnapshotId as WireSnapshotId, InstallSnapshotRequest } from "@hearth/proto/hearth/raft/v1";
import type { LogPosition, NodeId } from "@hearth/raft";
import { MAX_CHUNK_BYTES, InvalidFrameError, required, safeInteger } from "./frame.ts";
import { decodePosition } from "./wire-messages.ts";

/** Identifies the content of a snapshot file. Files with the same ID are identical. */
export interface SnapshotId {
  /** The position of the last log entry included in the snapshot. */
  readonly position: LogPosition;
  /** The size of the file, which is at least 1 byte. */
  readonly sizeBytes: number;
  /** The 32-byte SHA-256 digest from the file's footer. */
  readonly digest: Uint8Array;
}

/** A received chunk of a snapshot. */
export interface SnapshotChunk {
  readonly from: NodeId;
  /** The term of the leader that sent this chunk. */
  readonly term: number;
  readonly id: SnapshotId;
  /** The byte offset of this chunk within the snapshot file. */
  readonly offset: number;
  readonly bytes: Uint8Array;
}

export const DIGEST_BYTES = 32;

export function isSameSnapshot(a: SnapshotId, b: SnapshotId): boolean {
  return (
    a.position.index === b.position.index &&
    a.position.term === b.position.term &&
    a.position.chain === b.position.chain &&
    a.sizeBytes === b.sizeBytes &&
    a.digest.every((byte, at) => byte === b.digest[at])
  );
}

export function encodeSnapshotId({ position, sizeBytes, digest }: SnapshotId) {
  const { index, term, chain } = position;
  return {
    position: { index: BigInt(index), term: BigInt(term), chain },
    sizeBytes: BigInt(sizeBytes),
    digest,
  };
}

/**
 * Decodes and validates the snapshot chunk in a request.
 *
 * @throws {InvalidFrameError} if a field is invalid. The error names the field.
 */
export function decodeSnapshotChunk(from: NodeId, request: InstallSnapshotRequest): SnapshotChunk {
  const term = safeInteger("term", request.term);
  const id = decodeSnapshotId(required("snapshot", request.snapshot));
  const offset = safeInteger("offset", request.offset);
  const { chunk } = request;
  if (id.position.term > term)
    throw new InvalidFrameError("snapshot.position.term", "greater than the sender's term");
  if (chunk.length > MAX_CHUNK_BYTES) throw new InvalidFrameError("chunk", "too large");
  if (offset + chunk.length > id.sizeBytes)
    throw new InvalidFrameError("chunk", "beyond the end of the file");
  return { from, term, id, offset, bytes: chunk };
}

function decodeSnapshotId({ position, sizeBytes, digest }: WireSnapshotId): SnapshotId {
  const size = safeInteger("snapshot.sizeBytes", sizeBytes);
  if (size === 0) throw new InvalidFrameError("snapshot.sizeBytes", "must not be 0");
  if (digest.length !== DIGEST_BYTES) throw new InvalidFrameError("snapshot.digest", "must have 32 bytes");
  return {
    position: decodePosition("snapshot.position", position),
    sizeBytes: size,
    digest: new Uint8Array(digest),
  };
}
