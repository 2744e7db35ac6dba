import { nameOf, type PeerStatus, type RaftStatus } from "@hearth/raft";
import { BoundedLabel, type MetricRegistry, type Logger } from "@hearth/telemetry";
import type { MetastoreMetrics } from "./metrics.ts";
import type { StateVerdict, TransportObserver, VerdictReport, LogObserver } from "@hearth/raft-node";

/**
 * The maximum number of peers that get their own metric series. Any further peers share a single
 * label value.
 */
const MAX_PEERS = 32;
/** A log write that takes at least this long is counted as late, even if it eventually succeeds. */
export const LATE_WRITE_MS = 10_000;

/** Metrics of the Raft group: traffic, roles, elections and alarms. */
export class RaftMetrics {
  readonly #metrics: MetastoreMetrics;
  readonly #peers = new BoundedLabel(MAX_PEERS);
  /**
   * Counts the traffic between nodes. Frame counts are accumulated in memory and added to the
   * metrics on each scrape.
   */
  readonly transportObserver: TransportObserver;
  #leader: string | undefined;
  #role: RaftStatus["role"] = "follower";
  /** Whether the current log write has already been counted in the write timeout metric. */
  #isLateCounted = false;

  constructor(metrics: MetastoreMetrics, registry: MetricRegistry) {
    this.#metrics = metrics;
    const traffic = { sent: new Traffic(), received: new Traffic() };
    registry.onScrape(() => {
      for (const direction of ["sent", "received"] as const) {
        const { frameCount, sizeBytes } = traffic[direction].take();
        metrics.transportFrames.inc({ direction }, frameCount);
        metrics.transportBytes.inc({ direction }, sizeBytes);
      }
    });
    this.transportObserver = {
      onFrame({ direction, sizeBytes }) {
        traffic[direction].frameCount++;
        traffic[direction].sizeBytes += sizeBytes;
      },
      onDropped: ({ reason, messageCount }) => metrics.transportDropped.inc({ reason }, messageCount),
      onRejected: ({ reason }) => metrics.transportRejected.inc({ reason }),
    };
  }

  /**
   * Publishes the leader's view of its peers. This is called on each scrape.
   *
   * @param peers - the status of each peer, or an empty list if this node is not the leader.
   */
  publishPeers(peers: readonly PeerStatus[]): void {
    const { peerMatchIndex, peerState, peerInFlight, peerRegressed } = this.#metrics;
    for (const gauge of [peerMatchIndex, peerState, peerInFlight, peerRegressed]) gauge.reset();
    for (const { node, state, matchIndex, inFlight, hasRegressed } of peers) {
      const peer = this.#peers.of(nameOf(node));
      peerMatchIndex.set({ peer }, matchIndex);
      peerState.set({ peer, state }, 1);
      peerInFlight.set({ peer }, inFlight);
      peerRegressed.set({ peer }, hasRegressed ? 1 : 0);
    }
  }

  /** Increments the alarm counter when this node becomes corrupt or fails. */
  noteProblem(role: "corrupt" | "failed"): void {
    this.#metrics.alarms.inc({ kind: role });
  }

  /**
   * Increments the alarm counter for a problem in the Raft group, such as a peer that has lost
   * entries.
   */
  noteAlarm(kind: string): void {
    this.#metrics.alarms.inc({ kind });
  }

  /**
   * Records the outcome of a state comparison between nodes, and raises an alarm if their states
   * differ.
   */
  noteVerdict(outcome: StateVerdict["type"]): void {
    this.#metrics.stateChecks.inc({ outcome });
    if (outcome === "diverged" || outcome === "undecided") this.noteAlarm(`state-${outcome}`);
  }

  /**
   * Updates the leader change and election counters. An election is counted only if this node is a
   * candidate in it.
   */
  noteStatus({ role, term, leader }: Pick<RaftStatus, "role" | "term" | "leader">): void {
    const known = leader === undefined ? undefined : `${term} ${leader}`;
    if (known !== undefined && known !== this.#leader) this.#metrics.leaderChanges.inc();
    this.#leader = known ?? this.#leader;
    // After a timeout, a follower is a pre-candidate first. A leadership transfer skips that.
    const isTransfer = role === "candidate" && this.#role === "follower";
    if (role === "candidate" && this.#role !== "candidate") {
      this.#metrics.elections.inc({ reason: isTransfer ? "transfer" : "timeout" });
    }
    this.#role = role;
  }

  /**
   * Increments the write timeout counter if the oldest pending write has been running for
   * `LATE_WRITE_MS` or longer. This is called periodically, but counts each write only once.
   *
   * @param elapsedMs - how long the oldest pending write has been running, or 0 if there is none.
   */
  checkWrite(elapsedMs: number): void {
    if (elapsedMs < LATE_WRITE_MS) this.#isLateCounted = false;
    else if (!this.#isLateCounted) {
      this.#isLateCounted = true;
      this.#metrics.logStoreWriteTimeouts.inc();
    }
  }

  /**
   * Called when a write finishes. A write that took `LATE_WRITE_MS` or longer is counted as a
   * timeout, unless {@link checkWrite} has already counted it.
   */
  noteWritten(elapsedMs: number): void {
    this.checkWrite(elapsedMs);
    this.#isLateCounted = false;
  }
}

/**
 * Accumulates traffic totals between scrapes. Incrementing a plain number for each frame is cheaper
 * than updating a labeled metric.
 */
class Traffic {
  frameCount = 0;
  sizeBytes = 0;

  take(): { frameCount: number; sizeBytes: number } {
    const { frameCount, sizeBytes } = this;
    this.frameCount = 0;
    this.sizeBytes = 0;
    return { frameCount, sizeBytes };
  }
}

export interface GroupObserverDeps {
  readonly metrics: MetastoreMetrics;
  readonly raftMetrics: RaftMetrics;
  readonly logger: Logger;
  /**
   * Whether this node has peers. If it runs alone, role and leader changes are logged only at debug
   * level.
   */
  readonly hasPeers: boolean;
  /** Returns the name of the most recently applied command, for use as a metric label. */
  readonly lastCommand: () => string;
  /** Called when the process must restart because a write failed. */
  readonly onFailed: (problem: string, cause: unknown) => void;
}

/**
 * Returns an observer that turns events from this node's replicated log into metrics and log
 * messages.
 */
export function observeLog(deps: GroupObserverDeps): LogObserver {
  const { metrics, raftMetrics, logger, hasPeers, lastCommand, onFailed } = deps;
  const statusLevel = hasPeers ? "info" : "debug";
  return {
    onProblem(role, problem, cause) {
      logger.error("metastore has stopped working", { role, problem, error: cause });
      raftMetrics.noteProblem(role);
      if (role === "failed") onFailed(problem, cause);
    },
    onWrite({ entryCount, elapsedMs }) {
      metrics.logStoreWriteSeconds.observe(elapsedMs / 1000);
      metrics.batchEntries.observe(entryCount);
      raftMetrics.noteWritten(elapsedMs);
    },
    onApply({ elapsedMs, sizeBytes }) {
      const command = lastCommand();
      metrics.fsmApplySeconds.observe({ command }, elapsedMs / 1000);
      metrics.fsmApplyBytes.observe({ command }, sizeBytes);
    },
    onSnapshot({ sizeBytes, elapsedMs }) {
      metrics.persistSnapshotSeconds.observe(elapsedMs / 1000);
      metrics.persistSnapshotBytes.set(sizeBytes);
    },
    onStatus({ role, term, leader }) {
      logger[statusLevel]("metastore role or leader changed", { role, term, leader: leader ?? "none" });
      raftMetrics.noteStatus({ role, term, leader });
    },
    onAlarm(alarm) {
      logger.error("a metastore node lost entries that it had acknowledged", { alarm });
      raftMetrics.noteAlarm(alarm);
    },
  };
}

/**
 * Updates the metrics after the nodes' states have been compared, and logs an error if the states
 * differ.
 */
export function reportVerdict(
  { index, verdict, digests }: VerdictReport,
  { raftMetrics, logger }: Pick<GroupObserverDeps, "raftMetrics" | "logger">,
): void {
  raftMetrics.noteVerdict(verdict.type);
  const facts = { index, digests: [...digests].map(([node, digest]) => `${node}=${digest}`).join(",") };
  if (verdict.type === "diverged") {
    const nodes = verdict.nodes.join(",");
    logger.error("the state of some metastore nodes differs from that of the majority", { ...facts, nodes });
  } else if (verdict.type === "undecided") {
    logger.error("the states of the metastore nodes differ, and no majority agrees", facts);
  }
}
