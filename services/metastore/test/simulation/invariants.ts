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
   * Whether the simulation destroyed synced data on its disk. The node is not to blame for that.
   */
  readonly isHarmed: boolean;
}

export interface LogView {
  /** Everything before is covered by a snapshot. */
  readonly firstIndex: number;
  position(index: number): LogPosition | undefined;
}

interface Committed {
  readonly term: number;
  readonly chain: number;
  readonly hash: number;
  /** The entry was committed in this term or earlier. */
  readonly knownInTerm: number;
}

/** Rules that must hold across all nodes and restarts. Each is checked as early as possible. */
export class Invariants {
  readonly #leaders = new Map<number, string>();
  readonly #votes = new Map<string, string>();
  readonly #chains = new Map<number, number>();
  /** By index, starting at 1. */
  readonly #committed: (Committed | undefined)[] = [];
  #committedIndex = 1;
  readonly #durableTerms = new Map<string, number>();

  /** The highest index applied by any node. */
  get committedIndex(): number {
    return this.#committedIndex;
  }

  /** I1: there is at most one leader per term. I5: it has all committed entries. */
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

  /** I1: a node votes at most once per term, even across restarts. */
  votes(node: string, term: number, candidate: string): void {
    const key = `${node} ${term}`;
    const other = this.#votes.get(key);
    if (other !== undefined && other !== candidate) {
      throw new Violation("I1", `${node} voted twice in term ${term}: ${other}, ${candidate}`);
    }
    this.#votes.set(key, candidate);
  }

  /** I2: the term on disk never decreases. */
  durableTerm(node: string, term: number): void {
    if (term < (this.#durableTerms.get(node) ?? 0))
      throw new Violation("I2", `the term on the disk of ${node} decreased to ${term}`);
    this.#durableTerms.set(node, term);
  }

  /**
   * I4: if entries have the same index and term, the logs up to them are equal. This implies I3,
   * because a leader that rewrote an entry of its own term would violate it.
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

  /** I6: all nodes apply the same command at each index, with the same resulting state. */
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

  /** I6: a checkpoint contains the state after its entry. */
  checkpoint(node: string, index: number, hash: number): void {
    const known = this.#committed[index];
    if (known && known.hash !== hash) {
      throw new Violation("I6", `the checkpoint of ${node} at ${index} does not match the state`);
    }
  }

  /** I7: an acknowledged entry is synced on a quorum of one of these configurations. */
  acknowledges(index: number, memberships: readonly Membership[], nodes: readonly NodeView[]): void {
    if (!this.isHeldByQuorum(index, memberships, nodes))
      throw new Violation("I7", `entry ${index} was acknowledged without a quorum`);
  }

  /** Whether a quorum of one of these configurations has the committed entry on disk. */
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

  /** I9: consecutive configurations differ by one legal step. */
  membership(index: number, before: Membership, after: Membership): void {
    if (!isLegalStep(before, after)) throw new Violation("I9", `illegal configuration at ${index}`);
  }

  /** I10: a message that promises durability is only sent once the data is on disk. */
  sends(node: NodeView, message: Message, position: (index: number) => LogPosition | undefined): void {
    const { disk } = node;
    const hard = disk.hardFacts;
    switch (message.type) {
      case "append-response": {
        if (message.rejection) return;
        const { matchIndex } = message;
        const own = position(matchIndex);
        // The log must have been compacted as well. The snapshot file alone does not determine
        // where a restart begins.
        const isCovered = matchIndex <= (disk.start?.index ?? 0);
        const isWitnessed = isCovered || (hard?.witness.index ?? 0) >= matchIndex;
        // A late response to an earlier leader refers to an entry that has been replaced since.
        const isOfLater = own !== undefined && own.term > message.term;
        const isHeld = isCovered || disk.hasEntry(matchIndex, own?.chain);
        if (own && !isOfLater && !(isHeld && isWitnessed)) {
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
   * I11: a snapshot matches the state at its index, and only entries covered by a snapshot are
   * removed from the log.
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

  /** The last entry that was committed before `term`. Leaders of that term must have it. */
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
