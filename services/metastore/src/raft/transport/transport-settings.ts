/** Settings of the transport. All numbers are positive. */
export interface RaftTransportSettings {
  /** Time limit for the response to a frame or a snapshot chunk. */
  readonly transportTimeoutMs: {
    readonly control: number;
    readonly append: number;
    /** Applies to each chunk. */
    readonly snapshot: number;
  };
  readonly connectTimeoutMs: number;
  /** Send queue limits per peer. A single message may exceed them. */
  readonly controlQueue: QueueLimits;
  readonly appendQueue: QueueLimits;
  /**
   * The delay after a failure is random, between 0 and `min(maxBackoffMs, minBackoffMs · 2^n)`,
   * where `n` is the number of consecutive earlier failures.
   */
  readonly minBackoffMs: number;
  readonly maxBackoffMs: number;
  /** Limit for simultaneously connected peers. No group is this large. */
  readonly maxPeers: number;
  /** Rate limit for all snapshot transfers together. */
  readonly snapshotBytesPerSecond: number;
  /** Number of simultaneous snapshot transfers. */
  readonly maxSnapshots: number;
  /** A snapshot transfer without progress is abandoned after this time. */
  readonly snapshotStallMs: number;
  /** Time limit for the receiver to verify a snapshot. */
  readonly snapshotVerifyMs: number;
  /** How often to ask whether verification has finished. */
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
