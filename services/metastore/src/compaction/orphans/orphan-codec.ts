import type { ByteReader, ByteWriter } from "@hearth/columns";
import type { Candidate } from "./orphan-watch.ts";
import { presumedKind } from "../../block-index/block-ref.ts";

/**
 * Encodes an orphan candidate (an unregistered object in the bucket) for a snapshot. The
 * corresponding decoder throws `DataLossError` if the data is truncated.
 */

export function encodeCandidate(candidate: Candidate, out: ByteWriter): void {
  out.string(candidate.id);
  out.string(candidate.tenant);
  out.integer(candidate.shard);
  out.integer(candidate.sizeBytes);
  out.integer(candidate.firstMs);
  out.integer(candidate.lastMs);
}

export function decodeCandidate(bytes: ByteReader): Candidate {
  const id = bytes.string();
  const tenant = bytes.string();
  const shard = bytes.integer();
  const sizeBytes = bytes.integer();
  const firstMs = bytes.integer();
  const lastMs = bytes.integer();
  return { id, tenant, shard, kind: presumedKind(tenant), sizeBytes, firstMs, lastMs };
}
