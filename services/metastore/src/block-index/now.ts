/**
 * The present moment on the metastore's two clocks. Never compare one with the other: after a night
 * in which the server was off, the wall clock is eight hours further ahead of the log time.
 */
export interface Now {
  /**
   * The log time. It runs while the metastore has a leader, and never jumps, so it measures every
   * wait: the leases of compaction jobs, the backoff before a failed job is retried, and the delays
   * before objects are removed.
   */
  readonly logMs: number;
  /**
   * The wall clock, in Unix milliseconds. It is compared with the times of profiles and in the IDs
   * of blocks, and is shown to people. It can be wrong, and can go back.
   */
  readonly wallMs: number;
}
