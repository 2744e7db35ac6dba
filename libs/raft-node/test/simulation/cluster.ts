import {
  decodeMembership,
  isJoint,
  nameOf,
  type LogEntry,
  type Membership,
  type Message,
} from "@hearth/raft";

import {
  bootstrapMembership,
  bootstrapPosition,
  firstIdentity,
  type Identity,
} from "../../src/replicated-log/identity.ts";
import { streamsOf, type Streams } from "./dice.ts";
import { EventQueue } from "./event-queue.ts";
import { History } from "./history.ts";
import { Invariants } from "./invariants.ts";
import { Member } from "./member.ts";
import { Seen, type Sight } from "./seen.ts";
import type { Swarm } from "./swarm.ts";
import type { World } from "./world.ts";

/**
 * A simulated cluster. It holds the members, the network between them, and the state shared by the
 * whole simulation.
 */
export class Cluster implements World {
  readonly queue = new EventQueue();
  readonly streams: Streams;
  readonly invariants = new Invariants();
  readonly history = new History();
  readonly seen = new Seen();
  readonly members: Member[] = [];
  swarm: Swarm;
  /**
   * The network links that are currently blocked. Each entry has the form `from>to` and blocks one
   * direction only.
   */
  readonly cuts = new Set<string>();
  readonly #peers: readonly string[];
  readonly #memberships = new Map<string, Membership>();
  readonly #candidates = new Map<number, number>();
  readonly #byId = new Map<string, Member>();

  constructor(seed: number, swarm: Swarm) {
    this.streams = streamsOf(seed);
    this.swarm = swarm;
    this.#peers = Array.from({ length: swarm.nodes }, (_, n) => `n${n + 1}`);
    for (const name of this.#peers) this.addMember(`${name}/0`);
  }

  /**
   * Adds a node with an empty disk. The new node starts out knowing only the cluster's initial
   * members.
   */
  addMember(nodeId: string): Member {
    const [name = ""] = nodeId.split("/");
    const first = firstIdentity({ name: "simulated", peers: this.#peers, nodeName: name });
    const identity: Identity = { ...first, nodeId };
    const member = new Member(this, identity, bootstrapPosition(identity), bootstrapMembership(this.#peers));
    this.members.push(member);
    this.#byId.set(nodeId, member);
    return member;
  }

  member(nodeId: string): Member | undefined {
    return this.#byId.get(nodeId);
  }

  get running(): Member[] {
    return this.members.filter(({ state }) => state === "up");
  }

  /**
   * The current leader, if there is one. When several nodes believe they are the leader, this is
   * the node with the highest term.
   */
  get leader(): Member | undefined {
    let leader: Member | undefined;
    for (const member of this.members) {
      if (member.isLeader && (member.node?.status().term ?? 0) > (leader?.node?.status().term ?? 0))
        leader = member;
    }
    return leader;
  }

  isCut(from: string, to: string): boolean {
    return this.cuts.size > 0 && this.cuts.has(`${nameOf(from)}>${nameOf(to)}`);
  }

  send(message: Message): void {
    const { net } = this.streams;
    const { lossRate, duplicateRate, meanDelayMs } = this.swarm;
    this.trace(() => `${message.from} sends ${describe(message)}`);
    if (this.isCut(message.from, message.to) || net.chance(lossRate)) return;
    const copies = net.chance(duplicateRate) ? 2 : 1;
    for (let copy = 0; copy < copies; copy++) {
      this.queue.after(net.exponential(meanDelayMs), () => {
        if (!this.isCut(message.from, message.to)) this.#byId.get(message.to)?.receive(message);
      });
    }
  }

  sendSnapshot(from: Member, to: string, term: number, done: (index: number | undefined) => void): void {
    const { net } = this.streams;
    const snapshot = from.disk.newestSnapshot;
    const target = this.#byId.get(to);
    const end = (index: number | undefined): void => {
      if (target) target.isInstalling = false;
      this.queue.after(net.exponential(this.swarm.meanDelayMs), () => done(index));
    };
    if (target) target.isInstalling = true;
    const node = target?.node;
    this.queue.after(net.between(20, 1_200), () => {
      const isLost = this.isCut(from.id, to) || net.chance(this.swarm.lossRate);
      if (!target || !node || target.node !== node || isLost) return end(undefined);
      if (node.status().term > term) this.seen.note("snapshot raced by a newer leader");
      target.disk.addSnapshot({ ...snapshot, machine: snapshot.machine.copy() });
      const { position, membership } = snapshot;
      node.snapshotReceived(from.id, term, { position, membership });
      end(position.index);
    });
  }

  /** The latest lines from {@link trace}, or undefined if tracing is off. */
  lines: string[] | undefined;

  trace(line: () => string): void {
    if (!this.lines) return;
    this.lines.push(`${this.queue.nowMs.toFixed(1)} ${line()}`);
    if (this.lines.length > 4_000) this.lines.splice(0, 2_000);
  }

  noteMembership(entry: LogEntry): void {
    const key = `${entry.index} ${entry.chain}`;
    if (this.#memberships.has(key)) return;
    const membership = decodeMembership(entry.payload);
    if (!membership) throw new Error("cannot decode a configuration");
    this.#memberships.set(key, membership);
    if (isJoint(membership)) this.seen.note("joint configuration entered");
  }

  noteCandidate(term: number): boolean {
    const count = (this.#candidates.get(term) ?? 0) + 1;
    this.#candidates.set(term, count);
    return count === 2;
  }

  /**
   * The total number of times that any node has started. Every start exercises recovery from disk.
   */
  startCount = 0;

  noteStart(): void {
    this.startCount++;
  }

  sawRefusal(reason: string): void {
    this.seen.note(`refused: ${reason}` as Sight);
  }
}

function describe(message: Message): string {
  const { type, from: _from, to, ...rest } = message;
  const fields = Object.entries(rest).map(([name, value]) => {
    if (name === "entries") return `entries=${(value as unknown[]).length}`;
    return `${name}=${typeof value === "object" ? JSON.stringify(value) : String(value)}`;
  });
  return `${type} to ${to} ${fields.join(" ")}`;
}
