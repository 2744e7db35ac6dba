import {
  isLegalStep,
  isQuorum,
  type LogEntry,
  type LogPosition,
  type Membership,
  type Message,
} from "@hearth/raft";

import type { SimulatedDisk } from "./simulated-disk.ts";
import { Violation } from "./violation.ts";

interface NodeView {
  readonly id: string;
  readonly disk: SimulatedDisk;
  /**
   * Whether the simulation deliberately destroyed synced data on this node's disk. If so, missing
   * entries on this node do not count as a violation.
   */
  readonly isHarmed: boolean;
}

export interface LogView {
  /**
   * The index of the first entry in the log. All earlier entries have been compacted into a
   * snapshot.
   */
  readonly firstIndex: number;
  position(index: number): LogPosition | undefined;
}

interface Committed {
  readonly term: number;
  readonly chain: number;
  readonly hash: number;
  /** An upper bound on the term in which the entry was committed. */
  readonly knownInTerm: number;
}

/**
 * Checks the safety invariants that must hold across all nodes and restarts. Each invariant is
 * checked as soon as an event could violate it.
 */
export class Invariants {
  readonly #leaders = new Map<number, string>();
  readonly #votes = new Map<string, string>();
  readonly #chains = new Map<number, number>();
  /** The committed entries, keyed by log index. Log indexes start at 1. */
  readonly #committed: (Committed | undefined)[] = [];
  #committedIndex = 1;
  readonly #durableTerms = new Map<string, number>();

  /** The highest index applied by any node. */
  get committedIndex(): number {
    return this.#committedIndex;
  }

  /**
   * Checks that a newly elected leader is the only leader in its term (invariant I1), and that it
   * has all committed entries (invariant I5).
   */
  leads(node: string, term: number, log: LogView): void {
    const other = this.#leaders.get(term);
    if (other !== undefined && other !== node)
      throw new Violation("I1", `term ${term} has two leaders: ${other}, ${node}`);
    this.#leaders.set(term, node);
    const index = this.#committedBefore(term);
    const last = this.#committed[index];
    const isCovered = index < log.firstIndex - 1;
    if (last && !isCovered && log.position(index)?.chain !== last.chain) {
      throw new Violation("I5", `leader ${node} of term ${term} lacks the committed entry ${index}`);
    }
  }

  /**
   * Checks that a node votes for at most one candidate per term, even across restarts (invariant
   * I1).
   */
  votes(node: string, term: number, candidate: string): void {
    const key = `${node} ${term}`;
    const other = this.#votes.get(key);
    if (other !== undefined && other !== candidate) {
      throw new Violation("I1", `${node} voted twice in term ${term}: ${other}, ${candidate}`);
    }
    this.#votes.set(key, candidate);
  }

  /** Checks that the term stored on a node's disk never decreases (invariant I2). */
  durableTerm(node: string, term: number): void {
    if (term < (this.#durableTerms.get(node) ?? 0))
      throw new Violation("I2", `the term on the disk of ${node} decreased to ${term}`);
    this.#durableTerms.set(node, term);
  }

  /**
   * Checks Raft's log matching property (invariant I4): if two logs contain an entry with the same
   * index and term, they are identical up to that entry. The same check also catches a leader that
   * overwrites an entry from its own term (invariant I3).
   */
  writes(node: string, entries: readonly LogEntry[]): void {
    for (const { index, term, chain } of entries) {
      const key = index * 65_536 + term;
      const other = this.#chains.get(key);
      if (other !== undefined && other !== chain) {
        throw new Violation("I4", `${node} has a different entry ${index} of term ${term}`);
      }
      this.#chains.set(key, chain);
    }
  }

  /**
   * Checks that all nodes apply the same command at each index and reach the same state (invariant
   * I6).
   */
  applies(node: string, position: LogPosition, hash: number, nodeTerm: number): void {
    const { index, term, chain } = position;
    const known = this.#committed[index];
    if (known && (known.chain !== chain || known.hash !== hash)) {
      throw new Violation("I6", `${node} applied a different entry at ${index}`);
    }
    const knownInTerm =
      known?.knownInTerm ?? Math.max(nodeTerm, this.#committed[this.#committedIndex]?.knownInTerm ?? 0);
    this.#committed[index] = { term, chain, hash, knownInTerm };
    this.#committedIndex = Math.max(this.#committedIndex, index);
  }

  /**
   * Checks that a checkpoint's hash matches the state after the entry at `index` was applied
   * (invariant I6).
   */
  checkpoint(node: string, index: number, hash: number): void {
    const known = this.#committed[index];
    if (known && known.hash !== hash) {
      throw new Violation("I6", `the checkpoint of ${node} at ${index} does not match the state`);
    }
  }

  /**
   * Checks that an acknowledged entry has been synced to disk by a quorum in at least one of the
   * given configurations (invariant I7).
   */
  acknowledges(index: number, memberships: readonly Membership[], nodes: readonly NodeView[]): void {
    if (!this.isHeldByQuorum(index, memberships, nodes))
      throw new Violation("I7", `entry ${index} was acknowledged without a quorum`);
  }

  /**
   * Returns whether a quorum of nodes has the committed entry on disk. A quorum in any one of the
   * given configurations is enough.
   */
  isHeldByQuorum(index: number, memberships: readonly Membership[], nodes: readonly NodeView[]): boolean {
    const committed = this.#committed[index];
    const holds = (id: string): boolean => {
      const node = nodes.find((candidate) => candidate.id === id);
      return (
        node !== undefined &&
        committed !== undefined &&
        (node.isHarmed || node.disk.holds(index, committed.chain))
      );
    };
    return memberships.some((membership) => isQuorum(membership, holds));
  }

  /**
   * Checks that a membership change is a single legal step from the previous configuration
   * (invariant I9).
   */
  membership(index: number, before: Membership, after: Membership): void {
    if (!isLegalStep(before, after)) throw new Violation("I9", `illegal configuration at ${index}`);
  }

  /**
   * Checks that a node does not acknowledge an entry or announce a vote before it has saved that
   * entry or vote to disk (invariant I10).
   */
  sends(node: NodeView, message: Message, position: (index: number) => LogPosition | undefined): void {
    const { disk } = node;
    const hard = disk.hardFacts;
    switch (message.type) {
      case "append-response": {
        if (message.rejection) return;
        const { matchIndex } = message;
        const own = position(matchIndex);
        // A snapshot file alone does not make the entry durable, because the node might not use
        // that snapshot after a restart. We therefore treat the entry as covered by a snapshot only
        // once the log on disk has been compacted past the entry.
        const isCovered = matchIndex <= (disk.start?.index ?? 0);
        const isDurable = isCovered || (hard?.durable.index ?? 0) >= matchIndex;
        // Skip the check if this is a delayed response to an earlier leader, and the acknowledged
        // entry has since been replaced by an entry from a later term.
        const isOfLater = own !== undefined && own.term > message.term;
        const isHeld = isCovered || disk.hasEntry(matchIndex, own?.chain);
        if (own && !isOfLater && !(isHeld && isDurable)) {
          throw new Violation("I10", `${node.id} acknowledged entry ${matchIndex} before it was on disk`);
        }
        return;
      }
      case "vote-response":
        if (!message.isGranted) return;
        this.votes(node.id, message.term, message.to);
        if (hard?.term !== undefined && hard.term < message.term) {
          throw new Violation(
            "I10",
            `${node.id} granted a vote of term ${message.term} before it was on disk`,
          );
        }
        return;
      case "vote":
        this.votes(node.id, message.term, node.id);
        if (hard?.term !== undefined && hard.term < message.term) {
          throw new Violation(
            "I10",
            `${node.id} requested votes in term ${message.term} before its own vote was on disk`,
          );
        }
        return;
      default:
    }
  }

  /**
   * Checks that a snapshot matches the committed state at the snapshot's index (invariant I11). The
   * {@link compacts} method checks the other half of this invariant: entries must stay in the log
   * until a snapshot covers them.
   */
  snapshot(node: string, position: LogPosition, hash: number): void {
    const known = this.#committed[position.index];
    if (known && (known.chain !== position.chain || known.hash !== hash)) {
      throw new Violation("I11", `the snapshot of ${node} at ${position.index} does not match the state`);
    }
  }

  compacts(node: NodeView, start: LogPosition): void {
    if (start.index > node.disk.newestSnapshot.position.index) {
      throw new Violation("I11", `${node.id} compacted up to ${start.index} without a snapshot`);
    }
  }

  /**
   * Returns the index of the last entry known to have been committed before `term`. The leader of
   * that term must have this entry in its log.
   */
  #committedBefore(term: number): number {
    let index = this.#committedIndex;
    while (index > 0 && (this.#committed[index]?.knownInTerm ?? Infinity) >= term) index--;
    return index;
  }

  /** The entry committed at `index`, or undefined if no node has applied it. */
  committed(index: number): Committed | undefined {
    return this.#committed[index];
  }
}
