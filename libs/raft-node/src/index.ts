export { KvLockedError, type KvStore } from "./kv-store/kv-store.ts";
export { openLevelStore } from "./kv-store/level-store.ts";
export { ANY_TERM } from "./admin/check-term.ts";
export type { Build } from "./admin/node-info.ts";
export { raftNodeService } from "./admin/raft-node-service.ts";
export { STATE_NAMES } from "./admin/state-name.ts";
export type { StateVerdict } from "./check/evaluate-states.ts";
export type { VerdictReport } from "./check/member-check.ts";
export { type Directory, openDirectory } from "./disk/directory.ts";
export { diskProblem, StuckWrites } from "./disk/disk-watch.ts";
export { hasPeers, parseBindAddress } from "./group/group-settings.ts";
export { MembershipClient } from "./group/membership-client.ts";
export { type GroupProbeResults, PeerOutage, probePeer, type ProbeResult } from "./group/peer-outage.ts";
export { RaftGroup, type MemberStatus } from "./group/raft-group.ts";
export { notLeader } from "./node/not-leader.ts";
export { type LogObserver, noNetwork, RaftReplicatedLog } from "./node/raft-replicated-log.ts";
export { HARD_STATE_FILE } from "./replicated-log/hard-state.ts";
export { type ClusterSettings, type StorageDeps } from "./replicated-log/open-storage.ts";
export type {
  LogRole,
  LogStatus,
  Outcome,
  ReplicatedLog,
  StateMachine,
  StateRestore,
} from "./replicated-log/replicated-log.ts";
export { SnapshotStore } from "./replicated-log/snapshot-store.ts";
export { type TransportObserver } from "./transport/index.ts";
