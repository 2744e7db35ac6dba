export { callPeer, type PeerCredentials } from "./call-peer.ts";
export { checkEnvelope, envelopeTo } from "./envelope.ts";
export { InvalidFrameError, safeInteger } from "./frame.ts";
export { RaftTransport } from "./raft-transport.ts";
export { SnapshotReceiver } from "./snapshot-receiver.ts";
export type { TransportObserver } from "./transport-observer.ts";
export { countRejections, raftTransportService } from "./transport-service.ts";
export { defaultRaftTransportSettings } from "./transport-settings.ts";
