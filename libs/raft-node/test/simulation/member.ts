import {
  decodeMembership,
  defaultRaftSettings,
  isJoint,
  type LogEntry,
  type LogPosition,
  type Membership,
  type Message,
} from "@hearth/raft";

import type { LogChange } from "../../src/replicated-log/log-store.ts";
import type { Done, NodeDisk } from "../../src/node/node-ports.ts";
import { RaftNode } from "../../src/node/raft-node.ts";
import { nodeName, type Identity } from "../../src/replicated-log/identity.ts";
import { chainValue } from "../../src/replicated-log/log-entry.ts";
import { decodeCommand, type RegisterResult } from "./register-machine.ts";
import { SimulatedDisk } from "./simulated-disk.ts";
import { Violation } from "./violation.ts";
import type { World } from "./world.ts";

export type MemberState = "up" | "down" | "corrupt";

const TICK_MS = 100;
const CHECKPOINT_ENTRIES = 5;

/**
 * A node in the simulated cluster. It runs the real Raft node code on top of a simulated disk. A
 * crash discards the running node but keeps the disk.
 */
export class Member {
  readonly id: string;
  readonly name: string;
  readonly disk: SimulatedDisk;
  state: MemberState = "down";
  node: RaftNode<RegisterResult> | undefined;
  /** The time at which the member went down or was found to be corrupt. */
  downSinceMs = 0;
  frozenUntilMs = 0;
  /** Whether the simulation has deliberately destroyed acknowledged data on this member's disk. */
  isHarmed = false;
  readonly #world: World;
  #life = 0;
  #wasLeader = false;
  #lastTerm = 0;
  #candidateTerm = 0;
  #lastResult: { position: number; isFirst: boolean } | undefined;
  /** Whether this node is currently receiving or installing a snapshot. */
  isInstalling = false;

  constructor(world: World, identity: Identity, position: LogPosition, membership: Membership) {
    this.#world = world;
    this.id = identity.nodeId;
    this.name = nodeName(identity);
    const { queue, streams, swarm } = world;
    this.disk = new SimulatedDisk(
      { queue, dice: streams.disk, rates: swarm },
      { identity, position, membership },
    );
  }

  get isLeader(): boolean {
    return this.node?.status().role === "leader";
  }

  /**
   * Starts the node by recovering from its disk. The node must refuse to start if the disk has lost
   * acknowledged data, and must start normally otherwise.
   */
  boot(): void {
    const { disk } = this;
    const isCorrupt = disk.isCorrupt;
    const found = disk.recover(this.name);
    this.#world.noteStart();
    this.#life++;
    if (found.type === "refused") {
      if (!isCorrupt) throw new Violation("I12", `${this.id} refuses an intact disk: ${found.reason}`);
      this.#world.sawRefusal(found.reason);
      this.#become("corrupt");
      return;
    }
    if (isCorrupt) throw new Violation("I12", `${this.id} starts although acknowledged entries are missing`);
    if (found.wasTorn) this.#world.seen.note("torn tail cut off");
    this.isHarmed = false;
    this.#become("up");
    this.#wasLeader = false;
    this.#startNode(found);
    this.#tickLater(this.#world.streams.timing.between(0, TICK_MS));
    this.#snapshotLater();
  }

  /** Simulates a killed process or a power failure. */
  crash(): void {
    if (this.state === "down") return;
    const { seen } = this.#world;
    if (this.isLeader && this.node && isJoint(this.node.membership)) {
      seen.note("leader crashed inside a joint configuration");
    }
    if (this.isInstalling) seen.note("snapshot interrupted by a crash");
    this.isInstalling = false;
    this.node?.stop("crash");
    this.node = undefined;
    this.#life++;
    this.frozenUntilMs = 0;
    if (this.disk.crash()) this.isHarmed = true;
    if (this.state === "up") this.#become("down");
  }

  receive(message: Message): void {
    this.#whenAwake(() => {
      this.#world.trace(() => `${this.id} receives ${message.type} from ${message.from}`);
      this.node?.receive(message);
    });
  }

  /**
   * Runs `action` immediately or, if the process is frozen, as soon as it resumes. The action is
   * dropped if the process crashes first.
   */
  #whenAwake(action: () => void): void {
    const { queue } = this.#world;
    if (queue.nowMs >= this.frozenUntilMs) {
      action();
      return;
    }
    const life = this.#life;
    queue.after(this.frozenUntilMs - queue.nowMs + 0.01, () => {
      if (life === this.#life) this.#whenAwake(action);
    });
  }

  #become(state: MemberState): void {
    this.#world.trace(() => `${this.id} is ${state}`);
    this.state = state;
    this.downSinceMs = this.#world.queue.nowMs;
  }

  #tickLater(ms: number): void {
    const life = this.#life;
    const { queue } = this.#world;
    queue.after(ms, () => {
      if (life !== this.#life) return;
      // A frozen process receives no ticks. When it resumes, it gets a single tick rather than all
      // the ticks it missed.
      const isFrozen = queue.nowMs < this.frozenUntilMs;
      if (!isFrozen) this.node?.tick();
      this.#observe();
      this.#tickLater(isFrozen ? this.frozenUntilMs - queue.nowMs + 1 : TICK_MS);
    });
  }

  #snapshotLater(): void {
    const life = this.#life;
    const { queue, streams, swarm } = this.#world;
    queue.after(streams.timing.exponential(swarm.snapshotEveryMs), () => {
      if (life !== this.#life) return;
      this.#whenAwake(() => this.node?.takeSnapshot(() => {}));
      this.#snapshotLater();
    });
  }

  #startNode(found: Extract<ReturnType<SimulatedDisk["recover"]>, { type: "start" }>): void {
    const { hard, snapshot, start, entries } = found;
    const world = this.#world;
    const node: RaftNode<RegisterResult> = new RaftNode<RegisterResult>(
      {
        raft: {
          nodeId: this.id,
          bootId: found.sequence,
          random: world.streams.timing.next,
          chainOf: chainValue,
          settings: {
            ...defaultRaftSettings,
            maxAppendEntries: world.swarm.maxAppendEntries,
            cachedEntries: world.swarm.cachedEntries,
          },
        },
        disk: this.#observedDisk(),
        network: {
          send: (message) => {
            world.invariants.sends(this, message, (index) => node.position(index));
            world.send(message);
          },
          sendSnapshot: (to, term, done) => world.sendSnapshot(this, to, term, done),
        },
        stateMachine: this.#observedMachine(),
        nowMs: () => world.queue.nowMs,
        defer: (turn) => world.queue.after(0, turn),
        events: {
          onStatus: () => this.#observe(),
          onHalt: ({ type, reason }) => this.#halted(type, reason),
          onAlarm: (alarm) => {
            throw new Violation("alarm", `${this.id}: ${alarm}`);
          },
          onWrite() {},
          onApply: () => this.#applied(),
        },
        trailingEntries: world.swarm.trailingEntries,
        trailingBytes: world.swarm.trailingBytes,
        checkpointEntries: CHECKPOINT_ENTRIES,
      },
      {
        core: { ...hard, start, entries, membership: snapshot.membership, applied: snapshot.position.index },
        disk: { ...hard, firstIndex: start.index + 1, lastIndex: entries.at(-1)?.index ?? start.index },
        applied: snapshot.position,
      },
    );
    this.node = node;
    this.#lastTerm = 0;
    if (node.membership.voters.length === 1 && node.membership.outgoing.length === 0) node.campaign();
  }

  #observedMachine(): ConstructorParameters<typeof RaftNode<RegisterResult>>[0]["stateMachine"] {
    return {
      apply: (command) => {
        const outcome = this.disk.machine.apply(command);
        if (outcome.type !== "applied") return outcome;
        const { position, isRetry } = outcome.result;
        const { key, value } = decodeCommand(command);
        if (!isRetry) this.#world.history.applied(position, key, value);
        this.#lastResult = { position, isFirst: !isRetry };
        return outcome;
      },
      digest: () => this.disk.machine.digest(),
      capture: () => [],
      restore: () => ({ add() {}, finish() {} }),
    };
  }

  #applied(): void {
    const { node } = this;
    if (!node) return;
    const { invariants, seen } = this.#world;
    const { applied } = node;
    const isNew = applied.index > invariants.committedIndex;
    if (!this.disk.holds(applied.index, applied.chain)) {
      throw new Violation("I10", `${this.id} applied entry ${applied.index} before it was on disk`);
    }
    invariants.applies(this.id, applied, this.disk.machine.hash, node.status().term);
    const checkpoint = node.checkpoints.at(-1);
    if (checkpoint) invariants.checkpoint(this.id, checkpoint.index, Number(checkpoint.digest));
    if (isNew && applied.term < node.status().term) seen.note("committed by a later term's entry only");
    if (this.#lastResult?.isFirst && this.isLeader && isNew) {
      // The entry may have been committed under the configuration in effect at its index, or under
      // a later configuration that was already in the log. Accept a quorum from any of these
      // configurations.
      const later = this.disk.membershipIndexes().filter((index) => index > applied.index);
      const memberships = [applied.index, ...later].map((index) => node.membershipAt(index));
      invariants.acknowledges(applied.index, [...memberships, node.membership], this.#world.members);
    }
  }

  #observedDisk(): NodeDisk {
    const { disk } = this;
    const { invariants, seen } = this.#world;
    const life = this.#life;
    const back =
      (done: Done): Done =>
      (error) => {
        if (life === this.#life) this.#whenAwake(() => this.#writeDone(() => done(error)));
      };
    return {
      writeLog: (change, done) => {
        this.#world.trace(
          () =>
            `${this.id} writes log start=${change.start?.index} remove=${JSON.stringify(change.remove)} entries=${change.entries.map(({ index, term }) => `${index}@${term}`).join()}`,
        );
        this.#checkChange(change);
        disk.writeLog(change, back(done));
      },
      writeHardState: (facts, done) => {
        this.#world.trace(() => `${this.id} writes hard state ${JSON.stringify(facts)}`);
        disk.writeHardState(
          facts,
          back((error) => {
            if (error === undefined) invariants.durableTerm(this.id, facts.term);
            if (error === undefined && facts.vote !== undefined)
              invariants.votes(this.id, facts.term, facts.vote);
            done(error);
          }),
        );
      },
      compactLog: (start, done) => {
        invariants.compacts(this, start);
        disk.compactLog(start, back(done));
      },
      loadEntries: (from, to, done) => {
        disk.loadEntries(from, to, (entries) => back(() => done(entries))());
      },
      writeSnapshot: (facts, done) => {
        invariants.snapshot(this.id, facts.position, disk.machine.hash);
        disk.writeSnapshot(facts, back(done));
      },
      restoreSnapshot: (index, done) => {
        disk.restoreSnapshot(
          index,
          back((error) => {
            if (error === undefined) seen.note("snapshot installed");
            this.isInstalling = false;
            done(error);
          }),
        );
      },
    };
  }

  /**
   * Runs a disk operation's completion callback, then checks invariant I10: every entry that the
   * node considers durable must really be on disk.
   */
  #writeDone(done: () => void): void {
    done();
    const { node } = this;
    if (!node || node.status().halt) return;
    const position = node.position(node.stableIndex);
    if (!position || !this.disk.holds(position.index, position.chain)) {
      throw new Violation(
        "I10",
        `${this.id} considers entry ${node.stableIndex} stable before it is on disk`,
      );
    }
  }

  #checkChange({ start, remove, entries }: LogChange): void {
    const { invariants, seen } = this.#world;
    invariants.writes(this.id, entries);
    if (remove && !start) {
      seen.note("uncommitted entries overwritten");
      this.#checkRemoved(remove);
      if (this.disk.hasJoint(remove)) seen.note("joint configuration rolled back");
    }
    for (const entry of entries) {
      if (entry.type !== "membership") continue;
      this.#checkSettled(entry, entries);
      this.#world.noteMembership(entry);
    }
  }

  /**
   * Checks that removing these entries from the log does not lose committed data (invariant I5). An
   * entry can become committed after this node has already decided to remove it. We therefore allow
   * the removal as long as enough other nodes hold the entry to form a quorum.
   */
  #checkRemoved(remove: { readonly from: number; readonly to: number }): void {
    const { node } = this;
    const { invariants, members } = this.#world;
    const others = members.filter((member) => member !== this);
    for (const index of node ? this.disk.committedAmong(remove, invariants) : []) {
      const memberships = [node!.membershipAt(index), node!.membership];
      if (!invariants.isHeldByQuorum(index, memberships, others)) {
        throw new Violation("I5", `${this.id} removes the committed entry ${index}`);
      }
    }
  }

  /**
   * Checks the preconditions for a membership change (invariant I9). The leader must have committed
   * an entry in its current term, and any previous membership change must also be committed.
   */
  #checkSettled(entry: LogEntry, written: readonly LogEntry[]): void {
    const { node } = this;
    const status = node?.status();
    if (!node || status?.role !== "leader" || status.term !== entry.term) return;
    if (node.position(status.commit)?.term !== status.term) {
      throw new Violation("I9", `${this.id} changes the members before committing an entry of its term`);
    }
    const isOther = (index: number): boolean => index > status.commit && index < entry.index;
    const together = written.filter(({ type }) => type === "membership").map(({ index }) => index);
    if ([...this.disk.membershipIndexes(), ...together].some(isOther)) {
      throw new Violation("I9", `${this.id} has two membership changes in progress at ${entry.index}`);
    }
    this.#world.invariants.membership(
      entry.index,
      node.membershipAt(entry.index - 1),
      decodeMembership(entry.payload)!,
    );
  }

  /**
   * Runs after each status change to check that a term has at most one leader (invariant I1) and
   * that the node's term never decreases (invariant I2). Also records notable events, such as split
   * votes.
   */
  #observe(): void {
    const { node } = this;
    if (!node) return;
    const status = node.status();
    const { invariants, seen } = this.#world;
    if (status.term < this.#lastTerm)
      throw new Violation("I2", `the term of ${this.id} decreased to ${status.term}`);
    const isLeader = status.role === "leader";
    if (isLeader && (!this.#wasLeader || status.term !== this.#lastTerm)) {
      invariants.leads(this.id, status.term, node);
    }
    if (this.#wasLeader && !isLeader && status.term === this.#lastTerm && !status.halt) this.#steppedDown();
    if (status.role === "candidate" && status.term !== this.#candidateTerm) {
      this.#candidateTerm = status.term;
      if (this.#world.noteCandidate(status.term)) seen.note("split vote");
    }
    this.#wasLeader = isLeader;
    this.#lastTerm = status.term;
  }

  #steppedDown(): void {
    const { node } = this;
    const { seen } = this.#world;
    if (!node) return;
    if (!node.isMember) seen.note("leader removed");
    else if (node.writeElapsedMs > 1_000) seen.note("disk stuck, leader stepped down");
    else seen.note("quorum lost, leader stepped down");
  }

  #halted(type: "corrupt" | "fatal", reason: string): void {
    const isOfDisk = /^(?:writing|restoring|compacting)/.test(reason);
    if (type === "fatal" && !isOfDisk) throw new Violation("fatal", `${this.id}: ${reason}`);
    if (type === "corrupt" && !this.isHarmed) throw new Violation("corrupt", `${this.id}: ${reason}`);
    const life = this.#life;
    this.#world.queue.after(0, () => {
      if (life !== this.#life) return;
      this.crash();
      if (type === "corrupt") this.#become("corrupt");
    });
  }
}
