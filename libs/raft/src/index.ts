export {
  ENTRY_TYPES,
  entrySizeBytes,
  nameOf,
  type ChainFunction,
  type EntryType,
  type LogEntry,
  type LogPosition,
  type NodeId,
  type UnchainedEntry,
} from "./entry.ts";
export {
  decodeMembership,
  encodeMembership,
  isJoint,
  isLegalStep,
  isMember,
  isVoter,
  membersOf,
  type Membership,
  type MembershipTarget,
} from "./membership.ts";
export type { ChangeRejection } from "./leader.ts";
export type { Append, Message, SnapshotMeta } from "./message.ts";
export { isQuorum, quorumIndex } from "./quorum.ts";
export { RaftCore, type PeerStatus } from "./raft-core.ts";
export {
  defaultRaftSettings,
  type Alarm,
  type RaftDeps,
  type RaftSettings,
  type RaftStart,
} from "./raft-state.ts";
export type { RaftStatus, Ready, ReadyWrite } from "./ready.ts";
export type { TransferRejection } from "./transfer.ts";
