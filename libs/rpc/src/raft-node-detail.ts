import { BinaryReader, BinaryWriter, WireType } from "@bufbuild/protobuf/wire";
import type { GroupMember } from "@hearth/errors";

/**
 * The type name of the error detail that a node returns when it is not the leader. The detail
 * identifies the leader as `{ 1: id, 2: address }`, or is empty if the node does not know who the
 * leader is.
 */
export const RAFT_NODE_TYPE = "raft_node.RaftNode";

export function encodeRaftNode(leader: GroupMember | undefined): Uint8Array {
  if (!leader) return new Uint8Array();
  return new BinaryWriter()
    .tag(1, WireType.LengthDelimited)
    .string(leader.id)
    .tag(2, WireType.LengthDelimited)
    .string(leader.address)
    .finish();
}

/**
 * Decodes the leader from a `RaftNode` error detail. Returns undefined if the detail names no
 * leader or is malformed.
 */
export function decodeRaftNode(bytes: Uint8Array): GroupMember | undefined {
  const reader = new BinaryReader(bytes);
  let id = "";
  let address = "";
  try {
    while (reader.pos < reader.len) {
      const [field, wireType] = reader.tag();
      if (field === 1 && wireType === WireType.LengthDelimited) id = reader.string();
      else if (field === 2 && wireType === WireType.LengthDelimited) address = reader.string();
      else reader.skip(wireType, field);
    }
  } catch {
    return undefined;
  }
  return id === "" ? undefined : { id, address };
}
