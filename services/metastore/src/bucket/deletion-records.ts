/**
 * Every deletion has a record in the bucket, so that it survives the loss of all
 * metastore nodes. A record is a CRC-32 followed by the command that restores the deletion. Without
 * the checksum, a corrupt record could lose a matcher and delete too much.
 */
import { crc32 } from "node:zlib";
import { create, fromBinary, toBinary } from "@bufbuild/protobuf";
import { DataLossError } from "@hearth/errors";
import {
  deletionRecordKey,
  type DeletionRecordName,
  METASTORE_DELETIONS_PREFIX,
  parseDeletionRecordKey,
  type ObjectStore,
} from "@hearth/object-store";
import { RequestDeletionCommandSchema } from "@hearth/proto/hearth/metastore/v1";
import { requestRejection, type Deletion, type DeletionRequest } from "../deletions/deletion.ts";
import { requestFromWire, requestToWire } from "../deletions/deletion-codec.ts";

const CRC_BYTES = 4;

export async function writeDeletionRecord(
  objectStore: Pick<ObjectStore, "put">,
  deletion: Deletion,
  signal: AbortSignal,
): Promise<void> {
  // The limit on deletions in force (not yet ended) is irrelevant here: it never rejects a restored
  // deletion.
  const wire = requestToWire({ ...deletion, maxInForce: 0, restored: deletion });
  const command = toBinary(RequestDeletionCommandSchema, create(RequestDeletionCommandSchema, wire));
  const bytes = Buffer.concat([Buffer.alloc(CRC_BYTES), command]);
  bytes.writeUInt32LE(crc32(command));
  const key = deletionRecordKey({ number: deletion.number, isEnded: deletion.endedMs !== undefined });
  await objectStore.put(key, bytes, {}, signal);
}

/**
 * Returns the request that restores a deletion.
 *
 * @throws {DataLossError} if the record is corrupt.
 */
export async function readDeletionRecord(
  objectStore: Pick<ObjectStore, "get">,
  name: DeletionRecordName,
  signal: AbortSignal,
): Promise<DeletionRequest> {
  const key = deletionRecordKey(name);
  const bytes = Buffer.from(await objectStore.get(key, signal));
  const command = bytes.subarray(CRC_BYTES);
  if (command.length > 0 && bytes.readUInt32LE() === crc32(command)) {
    const request = requestFromWire(fromBinary(RequestDeletionCommandSchema, command));
    const isOwn = typeof request !== "string" && request.restored?.number === name.number;
    if (isOwn && requestRejection(request) === undefined) return request;
  }
  throw new DataLossError(`the record of a deletion is corrupt: key=${key}`);
}

/** Returns the names of all records, in the order of their numbers. */
export async function listDeletionRecords(
  objectStore: Pick<ObjectStore, "list">,
  signal: AbortSignal,
): Promise<DeletionRecordName[]> {
  const names: DeletionRecordName[] = [];
  for await (const entry of objectStore.list(METASTORE_DELETIONS_PREFIX, {}, signal)) {
    const name = entry.type === "object" ? parseDeletionRecordKey(entry.key) : undefined;
    if (name) names.push(name);
  }
  return names.sort((a, b) => a.number - b.number);
}
