import type { CommandResult, MetastoreState } from "../../services/metastore/src/state/metastore-state.ts";
import { STATE_VERSION, type CommandEnvelope } from "../../services/metastore/src/state/command-codec.ts";
import { Violation } from "../../libs/raft-node/test/simulation/violation.ts";
import type { MetaNode } from "./node.ts";
import { wait, type Steps } from "./steps.ts";
import type { World } from "./world.ts";
import type { Decision } from "../../services/metastore/src/compaction/decision.ts";
import type { Now } from "../../services/metastore/src/block-index/now.ts";
import { envelopeAt } from "../../services/metastore/src/leader/proposals/command-proposer.ts";

/** The outcome of a proposal, as known to the proposing node. */
export type Proposed =
  | { readonly type: "applied"; readonly result: CommandResult }
  | { readonly type: "not-leader" }
  | { readonly type: "in-doubt" };

/**
 * A summary of a command, which lets the invariant checks inspect the command without decoding it.
 */
export type About =
  | { readonly type: "blocks"; readonly ids: readonly string[] }
  | { readonly type: "orphans"; readonly ids: readonly string[] }
  /** `worker` is the one whose poll has led to the decisions, or empty for a plan of rollups. */
  | { readonly type: "poll"; readonly worker: string; readonly decisions: readonly Decision[] }
  | { readonly type: "deletion" }
  | { readonly type: "pastDays" };

export interface Entry {
  readonly command: Uint8Array;
  readonly about: About;
  readonly stampMs: number;
  /**
   * A digest of the metastore state after this entry was applied, or undefined if no node has
   * computed the digest.
   */
  digest: string | undefined;
}

/**
 * Observes log entries as they are applied. `applying` is called once per entry, before any node
 * has applied it. The returned callback receives the result of applying the entry.
 */
export interface LogObserver {
  applying(state: MetastoreState, entry: Entry): (result: CommandResult) => void;
}

const DIGEST_EVERY = 8;

/**
 * Simulates the guarantees of a Raft log: entries are totally ordered, there is one leader at a
 * time, and committed entries are never lost. Each node applies entries with its own random lag.
 * Uncommitted entries may or may not survive a leader change.
 */
export class ReplicatedLog {
  readonly entries: Entry[] = [];
  readonly nodes: readonly MetaNode[];
  leader: MetaNode | undefined;
  readonly #world: World;
  readonly #observer: LogObserver;
  #committed = 0;
  #term = 1;
  /** The number of entries applied by the node that is furthest ahead. */
  #firstApplied = 0;
  /** The current log time, which is the latest timestamp of any entry applied so far. */
  logMs = 0;
  /**
   * A one-shot callback that runs when the next block registration has been proposed but not yet
   * committed.
   */
  #ambush: (() => void) | undefined;
  readonly #waiting = new Map<number, { node: MetaNode; done: (proposed: Proposed) => void }>();
  readonly #pumping = new Set<MetaNode>();

  constructor(world: World, nodes: readonly MetaNode[], observer: LogObserver) {
    this.#world = world;
    this.nodes = nodes;
    this.leader = nodes[0];
    this.#observer = observer;
  }

  get committed(): number {
    return this.#committed;
  }

  /** Returns the time that a command of this node would get. */
  now(node: MetaNode): Now {
    return node.leaderClock.now(this.leader === node ? this.#term : 0, node.state.lastLogTimeMs);
  }

  /** Proposes a command and waits until the node has applied it. */
  *propose(node: MetaNode, about: About, encode: (envelope: CommandEnvelope) => Uint8Array): Steps<Proposed> {
    return yield* wait<Proposed>((resume) => {
      const { queue } = this.#world;
      if (this.leader !== node || !node.canLead) {
        queue.after(0, () => resume({ type: "not-leader" }));
        return;
      }
      const now = this.now(node);
      const command = encode(envelopeAt(now, STATE_VERSION));
      if (node.state.now.wallMs - now.wallMs > 60_000) this.#world.seen.note("wall clock went back");
      this.entries.push({ command, about, stampMs: now.logMs, digest: undefined });
      const position = this.entries.length;
      this.#waiting.set(position, { node, done: resume });
      if (about.type === "blocks" && this.#ambush) {
        queue.after(0, this.#ambush);
        this.#ambush = undefined;
      }
      queue.after(this.#world.streams.net.exponential(this.#world.swarm.rpcDelayMs), () =>
        this.#commit(position),
      );
    });
  }

  /**
   * Schedules `strike` to run after the next block registration is proposed, but before it is
   * committed.
   */
  ambush(strike: () => void): void {
    this.#ambush = strike;
  }

  /**
   * Deposes the current leader and holds a new election after `leaderlessMs`. The same node may be
   * re-elected.
   */
  changeLeader(leaderlessMs: number, next: () => MetaNode | undefined): void {
    const { queue, streams, seen } = this.#world;
    const { leader } = this;
    this.#world.trace(() => `${leader?.name ?? "nobody"} is no longer the leader`);
    this.leader = undefined;
    const uncommitted = this.entries.length - this.#committed;
    if (uncommitted > 0) seen.note("leader changed during a proposal");
    const kept = streams.faults.integer(0, uncommitted);
    if (kept < uncommitted) seen.note("proposal with unknown outcome was lost");
    this.entries.length = this.#committed + kept;
    for (const [position, { node, done }] of this.#waiting) {
      if (node.applied >= position) continue;
      this.#waiting.delete(position);
      queue.after(0, () => done({ type: "in-doubt" }));
    }
    queue.after(leaderlessMs, () => this.#elect(next));
  }

  /** Makes a node apply its backlog of committed entries, one at a time and with random delays. */
  pump(node: MetaNode): void {
    if (this.#pumping.has(node) || !node.isUp || node.applied >= this.#committed) return;
    if (node.machine.isFrozen) {
      node.machine.whenThawed(() => this.pump(node));
      return;
    }
    this.#pumping.add(node);
    const { queue, streams, swarm } = this.#world;
    // The leader applies entries sooner than the followers do, because it usually has the entries
    // in memory.
    const lagMs = this.leader === node ? swarm.applyLagMs / 10 : swarm.applyLagMs;
    queue.after(streams.net.exponential(lagMs), () => {
      this.#pumping.delete(node);
      if (node.isUp && !node.machine.isFrozen) this.#applyNext(node);
      this.pump(node);
    });
  }

  #elect(next: () => MetaNode | undefined): void {
    if (this.leader) return;
    const leader = next();
    if (!leader) {
      this.#world.queue.after(5_000, () => this.#elect(next));
      return;
    }
    this.#world.trace(() => `${leader.name} leads, with its clock ahead by ${leader.clock.aheadMs} ms`);
    this.leader = leader;
    this.#term++;
    this.#commit(this.entries.length);
  }

  #commit(position: number): void {
    // A leader change may have dropped the entry since this commit was scheduled. In that case
    // there is nothing to do, because any replacement entry schedules its own commit.
    if (position > this.entries.length || position <= this.#committed || !this.leader) return;
    this.#committed = position;
    for (const node of this.nodes) this.pump(node);
  }

  #applyNext(node: MetaNode): void {
    const entry = this.entries[node.applied];
    if (!entry || node.applied >= this.#committed) return;
    const isFirst = node.applied === this.#firstApplied;
    const checkResult = isFirst ? this.#observer.applying(node.state, entry) : undefined;
    const beforeNanos = node.state.lastLogTimeNanos;
    const result = node.state.apply(entry.command);
    if (node.state.lastLogTimeNanos < beforeNanos) throw new Violation("P1", "log time went back");
    node.advance();
    this.#compare(node, entry);
    if (isFirst) {
      this.#firstApplied++;
      this.logMs = Math.max(this.logMs, entry.stampMs);
    }
    checkResult?.(result);
    const waiting = this.#waiting.get(node.applied);
    if (waiting?.node !== node) return;
    this.#waiting.delete(node.applied);
    waiting.done({ type: "applied", result });
  }

  /**
   * Periodically checks that all nodes reach the same state after applying the same entries
   * (invariant P1).
   */
  #compare({ name, state, applied }: MetaNode, entry: Entry): void {
    if (applied % DIGEST_EVERY !== 0) return;
    const digest = state.digest();
    entry.digest ??= digest;
    if (entry.digest !== digest)
      throw new Violation(
        "P1",
        `the state of ${name} differs from that of other nodes after entry ${applied}`,
      );
  }
}
