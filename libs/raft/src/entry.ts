/**
 * The types of log entries. An entry's type is stored as an index into this list, so new types must
 * be added at the end.
 */
export const ENTRY_TYPES = ["no-op", "command", "membership"] as const;
export type EntryType = (typeof ENTRY_TYPES)[number];

/**
 * A node's ID, in the form `name/incarnation`. A node that loses its disk also forgets its votes,
 * so it rejoins with a new incarnation number. This ensures that no ID votes twice in the same
 * term.
 */
export type NodeId = string;

/** The node's name, without its incarnation. */
export function nameOf(node: NodeId): string {
  const slash = node.lastIndexOf("/");
  return slash < 0 ? node : node.slice(0, slash);
}

/** The position in the log right after entry `index`. */
export interface LogPosition {
  readonly index: number;
  readonly term: number;
  /**
   * A running CRC-32 of all entries up to this position. If two logs have the same value here, we
   * consider them identical up to this point.
   */
  readonly chain: number;
}

export interface LogEntry {
  /** The entry's index in the log, starting at 1. */
  readonly index: number;
  readonly term: number;
  readonly type: EntryType;
  readonly payload: Uint8Array;
  readonly chain: number;
}

export type UnchainedEntry = Omit<LogEntry, "chain">;

/**
 * Computes the log's running checksum (the chain value) for `entry`, given the previous entry's
 * checksum. The function must be pure.
 */
export type ChainFunction = (chainBefore: number, entry: UnchainedEntry) => number;

/**
 * Returns how many bytes an entry counts toward size limits: its payload size plus a fixed
 * overhead.
 */
export function entrySizeBytes(entry: LogEntry): number {
  return entry.payload.length + 32;
}
