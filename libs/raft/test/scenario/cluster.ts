import { invariant } from "@hearth/errors";

import {
  defaultRaftSettings,
  membersOf,
  type LogEntry,
  type Membership,
  type Message,
  type NodeId,
  type RaftSettings,
} from "../../src/index.ts";
import { bootstrap } from "./chain-of.ts";
import { ScriptedDisk, type Stored } from "./scripted-disk.ts";
import { ScriptedNetwork } from "./scripted-network.ts";
import { ScriptedNode } from "./scripted-node.ts";
import { entryText, messageText, statusText } from "./words.ts";

export interface ClusterPlan {
  readonly membership: Membership;
  /** The nodes that start with an empty disk and have not joined the group yet. */
  readonly joiners: readonly NodeId[];
  readonly settings: Partial<RaftSettings>;
  /**
   * Each node's election timeout in ticks. By default, the first node gets `electionTicks`, the
   * second gets `electionTicks + 1`, and so on.
   */
  readonly timeouts: readonly number[];
}

/**
 * The base election timeout for scenarios. We keep it low so that the printed traces stay short.
 */
const ELECTION_TICKS = 3;

/**
 * A simulated Raft cluster for scenario tests. It owns the nodes and the network, and checks Raft's
 * safety invariants.
 */
export class Cluster {
  readonly network = new ScriptedNetwork();
  readonly #nodes = new Map<NodeId, ScriptedNode>();
  readonly #print: (line: string) => void;
  /**
   * The entry that was applied at each log index. We use this map to check that all nodes apply the
   * same entries.
   */
  readonly #applied = new Map<number, string>();
  readonly #leaders = new Map<number, NodeId>();

  constructor(plan: ClusterPlan, print: (line: string) => void) {
    this.#print = print;
    const { membership, joiners } = plan;
    const settings = { ...defaultRaftSettings, electionTicks: ELECTION_TICKS, ...plan.settings };
    const members = membersOf(membership);
    for (const [at, id] of [...members, ...joiners].entries()) {
      const timeout = plan.timeouts[at] ?? settings.electionTicks + (at % settings.electionTicks);
      // The Raft core derives its election timeout from a random number. Compute the number that
      // yields exactly the timeout we want. Adding 0.5 guards against rounding errors.
      const random = (timeout - settings.electionTicks + 0.5) / settings.electionTicks;
      this.#add(id, { settings, random, stored: members.includes(id) ? firstDisk(membership) : emptyDisk() });
    }
  }

  get nodes(): ScriptedNode[] {
    return [...this.#nodes.values()];
  }

  node(id: NodeId): ScriptedNode {
    const node = this.#nodes.get(id);
    invariant(node, `unknown node: ${id}`);
    return node;
  }

  /**
   * Delivers a message to its receiver. The message may come from a node or be forged by the
   * scenario.
   */
  arrive(message: Message): void {
    const node = this.node(message.to);
    const loaded = this.#load(message);
    if (!loaded) return;
    this.#print(`${node.id} <- ${message.from}: ${messageText(loaded)}${node.isUp ? "" : " (lost)"}`);
    if (node.isUp) node.act((core) => core.step(loaded));
  }

  /**
   * Completes pending writes and delivers the messages that match `isWanted`, repeating until
   * nothing is left to do. The nodes' clocks don't advance.
   */
  stabilize(isWanted: (message: Message) => boolean = () => true): void {
    for (let round = 0; round < 1_000; round++) {
      const writing = this.nodes.filter((node) => node.isUp && node.disk.waitingCount > 0);
      for (const node of writing) node.persist(Infinity);
      const messages = this.network.take(undefined, isWanted);
      if (messages.length === 0 && writing.length === 0) return;
      for (const message of messages) this.arrive(message);
    }
    invariant(false, "the cluster does not settle");
  }

  statusLine(node: ScriptedNode): string {
    return node.isUp ? `${node.id} ${statusText(node.core.status())}` : `${node.id} down`;
  }

  /** Checks Raft's guarantee that there is at most one leader in each term. */
  check(): void {
    for (const { id, core } of this.nodes.filter((node) => node.isUp)) {
      const { role, term, leader } = core.status();
      if (role === "leader") {
        const other = this.#leaders.get(term) ?? id;
        invariant(
          other === id && leader === id,
          `two leaders in one term: term=${term} leaders=${other},${id}`,
        );
        this.#leaders.set(term, id);
      }
    }
  }

  #add(
    id: NodeId,
    { stored, settings, random }: { stored: Stored; settings: RaftSettings; random: number },
  ): void {
    const node = new ScriptedNode({
      id,
      disk: new ScriptedDisk(stored),
      settings,
      random,
      print: this.#print,
      send: (message) => this.network.send(message),
      onApplied: (entries) => this.#noteApplied(id, entries),
    });
    this.#nodes.set(id, node);
    node.start();
  }

  /**
   * If an Append carries only an index range, loads the corresponding entries from the sender's
   * disk. It is safe to load them only at delivery time, because a leader never overwrites its own
   * entries.
   */
  #load(message: Message): Message | undefined {
    if (message.type !== "append" || message.rangeEnd === undefined) return message;
    const sender = this.node(message.from);
    const { prev, rangeEnd } = message;
    const entries = sender.disk.load(prev.index + 1, rangeEnd);
    if (entries) return { ...message, entries, rangeEnd: undefined };
    if (!sender.isUp) return undefined;
    this.#print(`${sender.id} no longer has ${prev.index + 1}..${rangeEnd - 1}`);
    sender.act((core) => core.rangeGone(message.to));
    return undefined;
  }

  #noteApplied(id: NodeId, entries: readonly LogEntry[]): void {
    for (const entry of entries) {
      const text = `${entryText(entry)} ${entry.chain}`;
      const other = this.#applied.get(entry.index) ?? text;
      invariant(other === text, `${id} applied ${text}, but another node applied ${other}`);
      this.#applied.set(entry.index, text);
    }
  }
}

function firstDisk(membership: Membership): Stored {
  return { term: 1, vote: undefined, start: bootstrap, membership, entries: [] };
}

function emptyDisk(): Stored {
  const membership = { voters: [], outgoing: [], learners: [] };
  return { term: 0, vote: undefined, start: { index: 0, term: 0, chain: 0 }, membership, entries: [] };
}
