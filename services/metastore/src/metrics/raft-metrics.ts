import { nameOf, type PeerStatus, type RaftStatus } from "@hearth/raft";
import { BoundedLabel, type MetricRegistry } from "@hearth/telemetry";

import type { MetastoreMetrics } from "./metrics.ts";
import type { StateVerdict } from "../raft/check/judge-states.ts";
import type { TransportObserver } from "../raft/transport/index.ts";

/** Maximum number of peers that get their own series. The rest are counted together. */
const MAX_PEERS = 32;
/** Writes of the log that take longer are counted as late, whether or not they succeed. */
export const LATE_WRITE_MS = 10_000;

/** Metrics of the Raft group: traffic, roles, elections and alarms. */
export class RaftMetrics {
  readonly #metrics: MetastoreMetrics;
  readonly #peers = new BoundedLabel(MAX_PEERS);
  /** Counts the traffic between nodes. Totals of frames are published on each scrape. */
  readonly transportObserver: TransportObserver;
  #leader: string | undefined;
  #role: RaftStatus["role"] = "follower";
  /** Whether the current write has already been counted as late. */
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
      onRefused: ({ reason }) => metrics.transportRefused.inc({ reason }),
    };
  }

  /**
   * Publishes the leader's view of its peers. Called on each scrape.
   *
   * @param peers - empty on other nodes.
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

  /** Counts that this node has stopped working. */
  noteProblem(role: "corrupt" | "failed"): void {
    this.#metrics.alarms.inc({ kind: role });
  }

  /** Counts a problem of the group, such as a node that lost entries. */
  noteAlarm(kind: string): void {
    this.#metrics.alarms.inc({ kind });
  }

  /** Counts a comparison of the nodes' states. */
  noteVerdict(outcome: StateVerdict["type"]): void {
    this.#metrics.stateChecks.inc({ outcome });
    if (outcome === "diverged" || outcome === "undecided") this.noteAlarm(`state-${outcome}`);
  }

  /** Counts changes of the leader, and elections that this node stands for. */
  noteStatus({ role, term, leader }: Pick<RaftStatus, "role" | "term" | "leader">): void {
    const known = leader === undefined ? undefined : `${term} ${leader}`;
    if (known !== undefined && known !== this.#leader) this.#metrics.leaderChanges.inc();
    this.#leader = known ?? this.#leader;
    const isTransfer = role === "candidate" && this.#role === "follower";
    if (role === "candidate" && this.#role !== "candidate") {
      this.#metrics.elections.inc({ reason: isTransfer ? "transfer" : "timeout" });
    }
    this.#role = role;
  }

  /**
   * Counts the current write if it is late. Called periodically.
   *
   * @param elapsedMs - duration of the oldest pending write; 0 if there is none.
   */
  checkWrite(elapsedMs: number): void {
    if (elapsedMs < LATE_WRITE_MS) this.#isLateCounted = false;
    else if (!this.#isLateCounted) {
      this.#isLateCounted = true;
      this.#metrics.logStoreWriteTimeouts.inc();
    }
  }

  /** Counts a finished write if it was late and has not been counted yet. */
  noteWritten(elapsedMs: number): void {
    this.checkWrite(elapsedMs);
    this.#isLateCounted = false;
  }
}

/** Plain counters, because adding to a number is cheaper than updating a metric with labels. */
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
