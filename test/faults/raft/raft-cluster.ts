import { existsSync, rmSync } from "node:fs";
import { join } from "node:path";

import { METASTORE_OWNER_KEY } from "@hearth/object-store";
import { systemClock } from "@hearth/runtime";

import { goldenFlags } from "../../support/server-process.ts";
import { waitUntil } from "../../support/wait-until.ts";
import { GroupNode, type NodeStatus } from "./group-node.ts";
import { type CutKind, Partition } from "./partition.ts";
import { PeerProxy } from "./peer-proxy.ts";
import { stablePorts } from "../../support/stable-ports.ts";

/**
 * The number of node slots. The group starts out in the first three, and the fourth is a spare for
 * replacing a member.
 */
const SLOTS = 4;
const FIRST_MEMBERS = [0, 1, 2] as const;
const PORTS_OF_A_NODE = 4;
const LEADER_WITHIN_MS = 30_000;
const HEALTHY_WITHIN_MS = 90_000;
/**
 * The pause between health checks. Without it, the polling would slow down nodes that are still
 * starting.
 */
const RETRY_MS = 50;

/**
 * The flags for every node. They configure frequent snapshots and a short log, so that a node that
 * has been down for a while usually has to catch up from a snapshot.
 */
const raftFlags = [
  "-target=metastore",
  "-metastore.raft.snapshot-threshold=256",
  "-metastore.raft.snapshot-interval=1s",
  "-metastore.raft.trailing-logs=128",
  "-metastore.index.dlq-recovery-check-interval=1s",
  "-log.level=info",
] as const;

/** Thrown when a node's process exits unexpectedly. */
export class NodeEndedError extends Error {
  override readonly name = "NodeEndedError";
}

/**
 * A metastore group made up of three separate processes. The methods of this class identify nodes
 * by their slot number.
 */
export class RaftCluster implements AsyncDisposable {
  readonly dir: string;
  readonly #nodes: readonly GroupNode[];
  readonly #partition = new Partition();
  readonly #proxies: PeerProxy[] = [];
  #members: readonly number[] = FIRST_MEMBERS;

  /** Starts a three-node group and waits until it is healthy. */
  static async start(dir: string): Promise<RaftCluster> {
    const ports = await stablePorts(SLOTS * PORTS_OF_A_NODE);
    const cluster = new RaftCluster(dir, ports);
    await cluster.#listen();
    await Promise.all(cluster.#members.map((node) => cluster.restart(node)));
    await cluster.untilHealthy();
    return cluster;
  }

  private constructor(dir: string, ports: readonly number[]) {
    this.dir = dir;
    this.#nodes = Array.from({ length: SLOTS }, (_, slot) => {
      const own = ports.slice(slot * PORTS_OF_A_NODE, (slot + 1) * PORTS_OF_A_NODE);
      return new GroupNode({ dir: join(dir, `node-${slot}`), ports: own });
    });
  }

  /** The directory that all processes share as their bucket. */
  get bucketDir(): string {
    return join(this.dir, "bucket");
  }

  /** The RPC addresses of all node slots, including slots where no node is running. */
  get addresses(): readonly string[] {
    return this.#nodes.map(({ rpcAddress }) => rpcAddress);
  }

  get members(): readonly number[] {
    return this.#members;
  }

  /** The spare slot, which is not used by any current member of the group. */
  get freeSlot(): number {
    return this.#nodes.findIndex((_, slot) => !this.#members.includes(slot));
  }

  node(slot: number): GroupNode {
    return this.#nodes[slot]!;
  }

  /**
   * Waits until the group has a leader, and returns the leader's slot. If several nodes claim to be
   * the leader, we pick the node with the highest term.
   */
  async leader(): Promise<number> {
    let leader: number | undefined;
    await waitUntil(async () => (leader = (await this.#leaderNow())?.slot) !== undefined, {
      timeoutMs: LEADER_WITHIN_MS,
      what: () => `the group has a leader\n${this.logs()}`,
    });
    return leader!;
  }

  /** Returns the slots of all members except the leader. */
  async followers(): Promise<number[]> {
    const leader = await this.leader();
    return this.#members.filter((slot) => slot !== leader);
  }

  async kill(slot: number): Promise<void> {
    await this.node(slot).end("SIGKILL");
  }

  /** Stops a node gracefully, which gives it time to transfer leadership and close its files. */
  async terminate(slot: number): Promise<void> {
    await this.node(slot).end("SIGTERM");
  }

  /**
   * Starts the node in `slot` without waiting for it to become ready. The node reuses the slot's
   * data directory, which may be empty. Any previous process in the slot must have exited.
   */
  async restart(slot: number): Promise<void> {
    const peers = this.#members.map((member) => this.node(member).name);
    await this.node(slot).start((node) => [
      ...goldenFlags,
      ...raftFlags,
      `-storage.filesystem.dir=${this.bucketDir}`,
      `-metastore.raft.server-id=${node.name}`,
      `-metastore.raft.bind-address=${node.bindAddress}`,
      `-metastore.raft.bootstrap-peers=${peers.join(",")}`,
    ]);
  }

  stop(slot: number): void {
    this.node(slot).signal("SIGSTOP");
  }

  cont(slot: number): void {
    this.node(slot).signal("SIGCONT");
  }

  /** Deletes a node's data directory. The node must be stopped first. */
  wipe(slot: number): void {
    rmSync(this.node(slot).dir, { recursive: true, force: true });
  }

  /**
   * Sets whether the test expects the node in `slot` to be a member of the group. This does not
   * start or stop its process.
   */
  setMember(slot: number, isMember: boolean): void {
    const others = this.#members.filter((member) => member !== slot);
    this.#members = isMember ? [...others, slot].toSorted((a, b) => a - b) : others;
  }

  /**
   * Blocks traffic in one direction until {@link heal} is called. `from` is the sending node and
   * `to` is the receiving node.
   */
  cut(from: number, to: number, kind: CutKind): void {
    this.#partition.cut(this.node(from).name, this.node(to).name, kind);
    for (const proxy of this.#proxies) proxy.applyCuts();
  }

  /** Isolates a node from all others. */
  isolate(slot: number, kind: CutKind, way: "both" | "in" | "out" = "both"): void {
    for (const other of this.#members.filter((member) => member !== slot)) {
      if (way !== "out") this.cut(other, slot, kind);
      if (way !== "in") this.cut(slot, other, kind);
    }
  }

  heal(): void {
    this.#partition.heal();
    for (const proxy of this.#proxies) proxy.applyCuts();
  }

  /**
   * Returns the status of each member. The entry is undefined for a member that does not respond.
   */
  statuses(): Promise<(NodeStatus | undefined)[]> {
    return Promise.all(this.#members.map((slot) => this.node(slot).status()));
  }

  /**
   * Waits until every member is running, is a voter, follows the same leader and has nearly caught
   * up with the commit index.
   *
   * It also waits for the group to claim ownership of the bucket. These tests register blocks
   * without writing their objects, and the metastore refuses to claim a bucket that does not match
   * its index. The claim therefore has to come before the first registration.
   *
   * @throws {NodeEndedError} if a node has exited unexpectedly.
   */
  async untilHealthy(): Promise<void> {
    let statuses: (NodeStatus | undefined)[] = [];
    const isHealthy = async (): Promise<boolean> => {
      this.#throwIfOneEnded();
      statuses = await this.statuses();
      if (isInStep(statuses) && existsSync(join(this.bucketDir, METASTORE_OWNER_KEY))) return true;
      await systemClock.sleep(RETRY_MS);
      return false;
    };
    await waitUntil(isHealthy, {
      timeoutMs: HEALTHY_WITHIN_MS,
      what: () => `the group is healthy: ${JSON.stringify(statuses)}\n${this.logs()}`,
    });
  }

  /** The last lines printed by each member. */
  logs(): string {
    return this.#members
      .map((slot) => `--- node ${slot}\n${this.node(slot).logs.split("\n").slice(-15).join("\n")}`)
      .join("\n");
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#nodes.map((node) => node[Symbol.asyncDispose]()));
    await Promise.all(this.#proxies.map((proxy) => proxy[Symbol.asyncDispose]()));
  }

  async #listen(): Promise<void> {
    for (const node of this.#nodes) {
      const others = this.#nodes.map(({ name }) => name).filter((name) => name !== node.name);
      const cutFor = (sender: string | undefined): CutKind | undefined =>
        sender === undefined
          ? this.#partition.forUnknownSender(others, node.name)
          : this.#partition.between(sender, node.name);
      this.#proxies.push(await PeerProxy.listen({ port: node.peerPort, nodePort: node.bindPort, cutFor }));
    }
  }

  async #leaderNow(): Promise<{ slot: number; term: number } | undefined> {
    const statuses = await this.statuses();
    const leaders = statuses.flatMap((status, index) =>
      status?.state === "Leader" ? [{ slot: this.#members[index]!, term: status.term }] : [],
    );
    return leaders.toSorted((a, b) => b.term - a.term)[0];
  }

  #throwIfOneEnded(): void {
    for (const slot of this.#members) {
      const { exit, logs } = this.node(slot);
      if (exit !== undefined)
        throw new NodeEndedError(`node ${slot} ended unexpectedly: ${exit}\n${logs.slice(-3000)}`);
    }
  }
}

function isInStep(statuses: readonly (NodeStatus | undefined)[]): boolean {
  const present = statuses.filter((status) => status !== undefined);
  const leader = present.find(({ state, term }) => {
    return state === "Leader" && present.every((other) => other.term === term);
  });
  if (!leader || present.length !== statuses.length) return false;
  const ids = present.map(({ id }) => id).sort();
  return present.every(
    ({ leaderId, voters, learners, appliedIndex }) =>
      leaderId === leader.id &&
      learners.length === 0 &&
      voters.toSorted().join() === ids.join() &&
      appliedIndex >= leader.commitIndex - 50,
  );
}
