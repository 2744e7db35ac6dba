import type { Backoff } from "@hearth/runtime";

/** The settings for the Raft transport. All numeric values must be positive. */
export interface RaftTransportSettings extends Backoff {
  /** How long to wait for a response after sending a batch of messages or a snapshot chunk. */
  readonly transportTimeoutMs: {
    readonly control: number;
    readonly append: number;
    /**
     * The timeout for sending one chunk of a snapshot. It does not limit the transfer as a whole.
     */
    readonly snapshot: number;
  };
  readonly connectTimeoutMs: number;
  /**
   * The limits on each peer's send queues: `append` for log replication, and `control` for votes,
   * heartbeats and the rest. An empty queue always accepts a message, even if that message exceeds
   * the size limit.
   */
  readonly controlQueue: QueueLimits;
  readonly appendQueue: QueueLimits;
  /**
   * The maximum number of peers that can be connected at once. The limit is set higher than the
   * size of any real Raft group.
   */
  readonly maxPeers: number;
  /** The rate limit shared by all outgoing snapshot transfers. */
  readonly snapshotBytesPerSecond: number;
  /** The maximum number of concurrent snapshot transfers. */
  readonly maxSnapshots: number;
  /** How long a snapshot transfer may go without progress before it is abandoned. */
  readonly snapshotStallMs: number;
  /** Time limit for the receiver to verify a snapshot. */
  readonly snapshotVerifyMs: number;
  /**
   * The interval at which the sender asks the receiver whether it has finished verifying a
   * snapshot.
   */
  readonly snapshotPollMs: number;
}

export interface QueueLimits {
  readonly messageCount: number;
  readonly sizeBytes: number;
}

export const defaultRaftTransportSettings: RaftTransportSettings = {
  transportTimeoutMs: { control: 2_000, append: 10_000, snapshot: 30_000 },
  connectTimeoutMs: 1_000,
  controlQueue: { messageCount: 256, sizeBytes: 1024 * 1024 },
  appendQueue: { messageCount: 64, sizeBytes: 16 * 1024 * 1024 },
  minBackoffMs: 50,
  maxBackoffMs: 2_000,
  maxPeers: 64,
  snapshotBytesPerSecond: 15_000_000,
  maxSnapshots: 2,
  snapshotStallMs: 60_000,
  snapshotVerifyMs: 600_000,
  snapshotPollMs: 100,
};
