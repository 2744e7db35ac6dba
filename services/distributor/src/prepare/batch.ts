/**
 * A set of profiles from one tenant and service, encoded as columns. A worker thread encodes the
 * profiles with `encodeProfileColumns` from `@hearth/profile`, and the segment writer decodes them.
 */
export interface Batch {
  /** The value of the `service_name` label, which is the same for all series in the batch. */
  readonly serviceName: string;
  /** The fingerprint of the batch's first series, used to choose among the service's shards. */
  readonly fingerprint: bigint;
  readonly columns: Uint8Array;
}

/** The result of storing a batch or profile: undefined on success, or the error on failure. */
export type StoreOutcome = Error | undefined;
