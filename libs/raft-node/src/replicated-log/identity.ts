import { createHash } from "node:crypto";
import { crc32 } from "node:zlib";
import { DataLossError } from "@hearth/errors";
import type { ByteReader, ByteWriter } from "@hearth/columns";
import { nameOf, type LogPosition, type Membership } from "@hearth/raft";

/**
 * Identifies the node and cluster that a set of files belongs to. The identity is stored in each
 * file, so that files from different nodes or clusters cannot be mixed up.
 */
export interface Identity {
  /** The cluster's 16-byte ID, hex-encoded. */
  readonly clusterId: string;
  /** The node's ID, `name/incarnation`. The incarnation number changes if the disk is lost. */
  readonly nodeId: string;
}

const CLUSTER_ID_BYTES = 16;
export const NONCE_BYTES = 8;
const HASH_DIGITS = 2 * (CLUSTER_ID_BYTES - NONCE_BYTES);

/**
 * Returns the identity for a founding member of a cluster. The cluster ID is a hash of the cluster
 * name and the peer list, followed by a nonce that the founding members share. Without the nonce, a
 * node with the files of an earlier cluster of the same peers would be accepted, and could win an
 * election with its old log.
 */
export function firstIdentity(cluster: {
  name: string;
  peers: readonly string[];
  nodeName: string;
  /** Hex-encoded. A node that does not listen for peers needs none. */
  nonce?: string;
}): Identity {
  const hash = createHash("sha256").update([cluster.name, ...cluster.peers.toSorted()].join("\n"));
  return {
    clusterId: hash.digest("hex").slice(0, HASH_DIGITS) + (cluster.nonce ?? "00".repeat(NONCE_BYTES)),
    nodeId: `${cluster.nodeName}/0`,
  };
}

export function nonceOf(clusterId: string): string {
  return clusterId.slice(HASH_DIGITS);
}

export function nodeName(identity: Identity): string {
  return nameOf(identity.nodeId);
}

export function isSameIdentity(a: Identity, b: Identity): boolean {
  return a.clusterId === b.clusterId && a.nodeId === b.nodeId;
}

/**
 * Returns the position at which every node's log starts. The state machine is still empty at this
 * position, so no snapshot file is needed.
 */
export function bootstrapPosition(identity: Identity): LogPosition {
  return { index: 1, term: 1, chain: crc32(identity.clusterId) };
}

/**
 * Returns the initial membership of a new cluster. Every node derives the same voter list from its
 * settings, so the nodes can start in any order.
 */
export function bootstrapMembership(peers: readonly string[]): Membership {
  return { voters: peers.map((name) => `${name}/0`).toSorted(), outgoing: [], learners: [] };
}

export function encodeIdentity(identity: Identity, out: ByteWriter): void {
  out.string(identity.clusterId);
  out.string(identity.nodeId);
}

/**
 * Decodes an identity that was written by {@link encodeIdentity}.
 *
 * @throws {DataLossError} if the bytes are not a valid identity.
 */
export function decodeIdentity(bytes: ByteReader): Identity {
  const clusterId = bytes.string();
  if (clusterId.length !== 2 * CLUSTER_ID_BYTES) throw new DataLossError("the cluster id is corrupt");
  return { clusterId, nodeId: bytes.string() };
}
