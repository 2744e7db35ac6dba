import { create, fromBinary, toBinary } from "@bufbuild/protobuf";
import type { GroupMember } from "@hearth/errors";
import { RaftNodeSchema } from "@hearth/proto/raft_node";

/** The type name of the error detail with which a node that is not the leader names the leader. */
export const RAFT_NODE_TYPE = RaftNodeSchema.typeName;

/** Encodes a `RaftNode` error detail, which is empty if the leader is unknown. */
export function encodeRaftNode(leader: GroupMember | undefined): Uint8Array {
  return toBinary(RaftNodeSchema, create(RaftNodeSchema, leader));
}

/** Returns the leader in a `RaftNode` error detail, or undefined if it is empty or malformed. */
export function decodeRaftNode(bytes: Uint8Array): GroupMember | undefined {
  try {
    const { id, address } = fromBinary(RaftNodeSchema, bytes);
    return id === "" ? undefined : { id, address };
  } catch {
    return undefined;
  }
}
