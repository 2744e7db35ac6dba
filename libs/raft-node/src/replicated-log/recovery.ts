import { assertNever } from "@hearth/errors";
import { isSameIdentity, nodeName, type Identity } from "./identity.ts";
import { follows } from "./log-entry.ts";
import type { LogEntry, LogPosition } from "@hearth/raft";
import type { HardState } from "./hard-state.ts";
import type { Stored } from "./log-store.ts";

/**
 * This module decides what a node does with the files that it finds at startup. If an acknowledged
 * entry may be missing, the node refuses to start rather than risk giving wrong results.
 */

/** Describes the state that the node found on its disk. */
export interface RecoveryFindings {
  /** The node's current name. */
  readonly nodeName: string;
  readonly hardState: Stored<HardState>;
  /** Whether this node's state was found to have diverged from the rest of the Raft group. */
  readonly hasDiverged: boolean;
  /** The node identities that are recorded in the intact snapshots. */
  readonly snapshotIdentities: readonly Identity[];
  /** Whether any snapshot files exist, intact or not. */
  readonly hasSnapshotFiles: boolean;
  /** The position of the intact snapshot to start from, or of the empty initial state. */
  readonly snapshot: LogPosition;
  readonly log: LogFindings;
}

export interface LogFindings {
  readonly identity: Stored<Identity>;
  /** The position before the first entry. */
  readonly start: Stored<LogPosition>;
  readonly hasEntries: boolean;
  readonly chain: ChainFindings;
}

/** Describes how much of the log is intact before and after a snapshot. */
export interface ChainFindings {
  /**
   * The position of the last entry that can be reached from the snapshot without hitting a missing
   * or corrupt entry.
   */
  readonly end: LogPosition;
  /**
   * The chain value (running checksum) of the last acknowledged entry, as found in the log. It is
   * undefined if that entry's index is outside `(snapshot, end]`.
   */
  readonly chainAtDurableIndex: number | undefined;
  /**
   * Whether the entries at the start of the log form an intact chain that leads exactly to the
   * snapshot's position.
   */
  readonly leadsToSnapshot: boolean;
}

export type RefusalReason =
  | "STATE_DIVERGED"
  | "IDENTITY_DIFFERS"
  | "HARD_STATE_LOST"
  | "LOG_STORE_LOST"
  | "SNAPSHOT_LOST"
  | "ACKED_LOG_LOST"
  | "UNREADABLE";

export type RecoveryPlan =
  | { readonly type: "first-boot" }
  | { readonly type: "refuse"; readonly reason: RefusalReason }
  | {
      readonly type: "start";
      /** The last entry to keep. Any entries after it are incomplete and will be removed. */
      readonly end: LogPosition;
      /** If set, the start of the log must be moved to this snapshot position. */
      readonly moveStart: LogPosition | undefined;
    };

/**
 * Decides whether a node can start from the files on its disk, and how to repair those files. The
 * rules are checked in order, and the first match wins; see the recovery table in
 * docs/internals/metastore.md.
 */
export function planRecovery(findings: RecoveryFindings): RecoveryPlan {
  const { hardState, log, snapshot } = findings;
  if (findings.hasDiverged) return refuse("STATE_DIVERGED");
  const logIsEmpty = log.identity.type === "absent" && log.start.type === "absent" && !log.hasEntries;
  switch (hardState.type) {
    case "absent":
      return logIsEmpty && !findings.hasSnapshotFiles ? { type: "first-boot" } : refuse("HARD_STATE_LOST");
    case "corrupt":
      return refuse("HARD_STATE_LOST");
    case "valid":
      break;
    default:
      return assertNever(hardState);
  }
  const { identity, durable } = hardState.value;
  if (!hasOneIdentity(identity, findings, logIsEmpty)) return refuse("IDENTITY_DIFFERS");
  if (logIsEmpty && durable.index > snapshot.index) return refuse("LOG_STORE_LOST");
  if (log.start.type === "valid" && log.start.value.index > snapshot.index) return refuse("SNAPSHOT_LOST");
  const isWhole = durable.index <= snapshot.index || log.chain.chainAtDurableIndex === durable.chain;
  if (!isWhole) return refuse("ACKED_LOG_LOST");
  const keepsStart = log.start.type === "valid" && log.chain.leadsToSnapshot;
  return { type: "start", end: log.chain.end, moveStart: keepsStart ? undefined : snapshot };
}

/**
 * Verifies the log's checksum chain. The entries up to the snapshot and the entries after it are
 * checked separately. Entries must be passed to {@link add} in log order.
 */
export class ChainFollower {
  readonly #from: ChainOrigin;
  #hasEntries = false;
  #before: LogPosition | undefined;
  #end: LogPosition | undefined;
  #lastFollowed: LogPosition;
  #chainAtDurableIndex: number | undefined;

  constructor(from: ChainOrigin) {
    this.#from = from;
    this.#before = from.start;
    this.#end = from.snapshot;
    this.#lastFollowed = from.snapshot;
  }

  /**
   * Checks the next log entry. Returns false if an entry after the snapshot is missing or corrupt,
   * since there is then no point in reading any further.
   */
  add(index: number, entry: LogEntry | undefined): boolean {
    this.#hasEntries = true;
    if (index <= this.#from.snapshot.index) {
      this.#before = entry && this.#before && follows(entry, this.#before) ? entry : undefined;
      return true;
    }
    this.#end = entry && this.#end && follows(entry, this.#end) ? entry : undefined;
    if (!this.#end) return false;
    this.#lastFollowed = this.#end;
    if (index === this.#from.durableIndex) this.#chainAtDurableIndex = this.#end.chain;
    return true;
  }

  findings(): ChainFindings & { hasEntries: boolean } {
    const { snapshot } = this.#from;
    return {
      end: positionOf(this.#lastFollowed),
      chainAtDurableIndex: this.#chainAtDurableIndex,
      leadsToSnapshot: this.#before?.index === snapshot.index && this.#before.chain === snapshot.chain,
      hasEntries: this.#hasEntries,
    };
  }
}

export interface ChainOrigin {
  /**
   * The position just before the log's first entry, or undefined if the stored position cannot be
   * read.
   */
  readonly start: LogPosition | undefined;
  readonly snapshot: LogPosition;
  readonly durableIndex: number;
}

function hasOneIdentity(identity: Identity, findings: RecoveryFindings, logIsEmpty: boolean): boolean {
  if (nodeName(identity) !== findings.nodeName) return false;
  // Snapshots are copied between nodes, so we compare only the cluster ID, not the node ID.
  if (findings.snapshotIdentities.some(({ clusterId }) => clusterId !== identity.clusterId)) return false;
  if (logIsEmpty) return true;
  return findings.log.identity.type === "valid" && isSameIdentity(findings.log.identity.value, identity);
}

function positionOf({ index, term, chain }: LogPosition): LogPosition {
  return { index, term, chain };
}

function refuse(reason: RefusalReason): RecoveryPlan {
  return { type: "refuse", reason };
}
