import type { InternalToken } from "@hearth/auth";
import { membersOf, nameOf } from "@hearth/raft";
import { UnavailableError } from "@hearth/errors";
import { RaftTransportService } from "@hearth/proto/hearth/raft/v1";
import { implement, type RequestMetrics, type ServiceRegistration } from "@hearth/rpc";
import { TaskGroup, untilAborted, type Clock, type Random } from "@hearth/runtime";
import {
  createServer,
  defaultLimits,
  type OpenConnections,
  HealthStatus,
  listenProblem,
  type HearthServer,
  type MutualTls,
  serverTls,
} from "@hearth/server";
import type { Logger } from "@hearth/telemetry";

import type { Directory } from "../disk/directory.ts";
import { CheckClient, checkService } from "../check/state-requests.ts";
import { type CommandVersions, MemberCheck, type VerdictReport } from "../check/member-check.ts";
import type { RaftNode } from "../node/raft-node.ts";
import {
  noNetwork,
  RaftReplicatedLog,
  type LogObserver,
  type RaftLogSettings,
} from "../node/raft-replicated-log.ts";
import {
  defaultRaftTransportSettings,
  RaftTransport,
  raftTransportService,
  SnapshotReceiver,
  type TransportObserver,
} from "../transport/index.ts";
import { chainValue } from "../replicated-log/log-entry.ts";
import type { Identity } from "../replicated-log/identity.ts";
import type { StorageDeps } from "../replicated-log/open-storage.ts";
import type { StateMachine } from "../replicated-log/replicated-log.ts";
import { FIRST_TERM } from "./plan-first-boot.ts";
import { decideFirstIdentity, waitForPeersToBootstrap } from "./first-boot.ts";
import { MembershipClient, membershipService } from "./membership-rpc.ts";
import { PeerNetwork } from "./peer-network.ts";
import { PeerOutage, probePeer, type GroupProbeResults } from "./peer-outage.ts";
import { planPromotion } from "./plan-membership.ts";

export interface RaftGroupDeps<Result> extends StorageDeps {
  /** The directory that holds the snapshot files. */
  readonly snapshotsDirectory: Directory;
  readonly stateMachine: StateMachine<Result>;
  /** The range of command versions that this node can both propose and apply. */
  readonly versions: CommandVersions;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly requestMetrics: RequestMetrics;
  /** Sent to peers, and checked on the Raft port. */
  readonly internalToken?: InternalToken | undefined;
  /** The limit on connections that the Raft port shares with the other ports of its process. */
  readonly connections?: OpenConnections | undefined;
  readonly observer: LogObserver;
  readonly transportObserver: TransportObserver;
  /**
   * Returns the application's RPC services, which are also served on the Raft port so that other
   * nodes can call them. This function runs when the port is opened.
   */
  readonly services: () => readonly ServiceRegistration[];
  /** Called with the verdict each time the nodes' states have been compared. */
  readonly onVerdict: (report: VerdictReport) => void;
  readonly onFailure: (name: string, error: unknown) => void;
}

export interface RaftGroupSettings extends RaftLogSettings {
  /** The address on which this node listens for peers, or undefined if it runs alone. */
  readonly listen: { readonly host: string; readonly port: number } | undefined;
  readonly tls: MutualTls | undefined;
  /** Interval between comparisons of the members' state machines. Default: 5 s. */
  readonly checkEveryMs?: number | undefined;
}

/**
 * A node without a leader asks its peers whether it is still a member. It is `unreached` if the
 * group has a leader and counts this node as a member, and `unknown` if no leader was found.
 */
export type MemberStatus = "removed" | "unreached" | "unknown";

const TICK_MS = 100;
/** A leader without peers sends no heartbeats, and needs its ticks only once a node has joined. */
const LONE_TICK_MS = 1_000;
const MEMBERS_INTERVAL_MS = 500;
const MEMBER_STATUS_INTERVAL_MS = 2_000;
const CHECK_INTERVAL_MS = 5_000;
const READ_MAX_BYTES = 1024 * 1024;
/**
 * The maximum request size for the application's RPC services when they are called on the Raft
 * port. The same limit applies on their regular port.
 */
const SERVICE_READ_MAX_BYTES = 100 * 1024 * 1024;
const MAX_CALL_MS = 60_000;
const CLOSE_TIMEOUT_MS = 1_000;
const TRANSFER_TIMEOUT_MS = 1_000;
const POLL_MS = 10;

/**
 * Runs one node of a Raft group. This class manages the log and state on disk, listens for peers,
 * drives the Raft clock, and makes automatic membership changes while the node is the leader.
 *
 * A node without peers becomes the leader immediately, and needs neither a port nor clock ticks.
 */
export class RaftGroup<Result> implements AsyncDisposable {
  readonly #deps: RaftGroupDeps<Result>;
  readonly #settings: RaftGroupSettings;
  readonly #network: PeerNetwork;
  readonly #tasks: TaskGroup;
  readonly #client: MembershipClient;
  readonly #memberCheck: MemberCheck;
  readonly log: RaftReplicatedLog<Result>;
  readonly peerOutage: PeerOutage;
  readonly #opened = new AsyncDisposableStack();
  readonly #closing = new AbortController();
  #isEmpty = false;
  #memberStatus: MemberStatus = "unknown";
  #startSignal: AbortSignal | undefined;
  #transportService: ServiceRegistration | undefined;
  #transport: RaftTransport | undefined;

  constructor(deps: RaftGroupDeps<Result>, settings: RaftGroupSettings) {
    this.#deps = deps;
    this.#settings = settings;
    this.#tasks = new TaskGroup(deps.onFailure);
    this.#network = new PeerNetwork(deps);
    const credentials = { tls: settings.tls, token: deps.internalToken };
    this.#client = new MembershipClient(credentials);
    const network = settings.listen ? this.#network : noNetwork;
    const firstIdentity = settings.listen ? () => this.#firstIdentity() : undefined;
    this.log = new RaftReplicatedLog({ ...deps, network, ...(firstIdentity && { firstIdentity }) }, settings);
    const { log } = this;
    const checkClient = new CheckClient({ identity: () => log.identity, credentials });
    this.#memberCheck = new MemberCheck({
      ...deps,
      log,
      requestState: (...request) => checkClient.requestState(...request),
    });
    const hasLeader = (): boolean => log.node?.status().leader !== undefined;
    this.peerOutage = new PeerOutage({ clock: deps.clock, hasLeader, probe: () => this.#probeVoters() });
  }

  /**
   * Opens the node's files and starts participating in the group. If the node has peers and is
   * starting for the first time, this method waits for the peers to respond.
   *
   * @throws {KvLockedError} if another process is using the files.
   * @throws {FailedPreconditionError} if the node cannot listen on its address, if the configured
   *   initial peers differ from those that formed the group, or if a snapshot has an unsupported
   *   version or needs more memory.
   * @throws if a disk operation fails or `signal` is aborted.
   */
  async start(signal: AbortSignal): Promise<void> {
    this.#startSignal = signal;
    if (this.#settings.listen) {
      await this.#listen(this.#settings.listen);
      this.#tasks.spawn("peer outage", (stop) => this.peerOutage.watchUntil(stop));
    }
    await this.log.start();
    const { identity } = this.log;
    if (!identity || !this.#settings.listen) return;
    await this.#connect(identity);
    this.#tasks.spawn("raft", (stop) => this.#tickUntil(stop));
    this.#tasks.spawn("members", (stop) => this.#maintainMembersUntil(stop));
    this.#tasks.spawn("member status", (stop) => this.#watchMemberStatusUntil(identity, stop));
    this.#tasks.spawn("member check", (stop) => this.#checkUntil(stop));
  }

  /**
   * The version in which to encode new commands, based on the versions that the members last
   * reported. The value can change, so do not `await` between reading it and proposing the command.
   */
  get commandVersion(): number {
    return this.#memberCheck.commandVersion;
  }

  get memberStatus(): MemberStatus {
    return this.#memberStatus;
  }

  /**
   * Shuts down the node. If it is the leader, it first tries to transfer leadership to another
   * voter.
   */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.#transferLeadership();
    await this.#tasks.stop();
    this.#closing.abort();
    await this.#opened.disposeAsync();
    await this.log[Symbol.asyncDispose]();
  }

  async #listen({ host, port }: { host: string; port: number }): Promise<void> {
    const server = createServer(
      {
        host,
        port,
        pathPrefix: "",
        limits: defaultLimits,
        readMaxBytes: READ_MAX_BYTES,
        maxCallMs: MAX_CALL_MS,
        gracefulShutdownTimeoutMs: CLOSE_TIMEOUT_MS,
        ...(this.#settings.tls && { tls: serverTls(this.#settings.tls) }),
      },
      {
        clock: this.#deps.clock,
        logger: this.#deps.logger,
        metrics: this.#deps.requestMetrics,
        health: new HealthStatus(),
        internalToken: this.#deps.internalToken,
        connections: this.#deps.connections,
        services: [
          this.#lateTransportService(),
          this.#membershipService(),
          this.#checkService(),
          ...this.#deps.services().map(withLargeMessages),
        ],
        routes: [],
      },
    );
    this.#opened.use(server satisfies HearthServer);
    await server.listen().catch((error: unknown) => {
      const flag = "-metastore.raft.bind-address";
      throw listenProblem(error, { host, port, addressFlag: flag, portFlag: flag });
    });
  }

  async #probeVoters(): Promise<GroupProbeResults> {
    const { nodeName, initialPeers } = this.#settings;
    const voters = this.log.node?.membership.voters.map(nameOf) ?? [];
    // A node that has not joined yet, or has not received the log, knows only the initial peers.
    const others = (voters.length > 0 ? voters : initialPeers).filter((name) => name !== nodeName);
    const [self = "unknown", ...otherVoters] = await Promise.all(
      [nodeName, ...others].map((name) => probePeer(this.#client, name)),
    );
    return { self, otherVoters };
  }

  #membershipService(): ServiceRegistration {
    return membershipService({ log: this.log, isEmpty: () => this.#isEmpty });
  }

  #checkService(): ServiceRegistration {
    const { versions, transportObserver: observer } = this.#deps;
    return checkService({ log: this.log, stateVersion: versions.newest, observer });
  }

  /**
   * Returns a proxy for the Raft transport service. The real service cannot be created until the
   * node's identity is known, which happens after the port opens. Until then, the proxy rejects all
   * calls.
   */
  #lateTransportService(): ServiceRegistration {
    type Handler = (request: unknown, context: unknown) => unknown;
    const late =
      (name: string): Handler =>
      (request, context) => {
        const handler = this.#transportService?.implementation[name] as Handler | undefined;
        if (!handler) throw new UnavailableError("this metastore node is still starting");
        return handler(request, context);
      };
    return {
      ...implement(
        RaftTransportService,
        {},
        { readMaxBytes: 2 * defaultRaftTransportSettings.appendQueue.sizeBytes },
      ),
      implementation: { deliver: late("deliver"), installSnapshot: late("installSnapshot") } as never,
    };
  }

  async #firstIdentity(): Promise<Identity> {
    this.#isEmpty = true;
    const deps = { ...this.#deps, client: this.#client };
    const identity = await decideFirstIdentity(deps, this.#settings, this.#startSignal ?? this.#tasks.signal);
    this.#deps.logger.info("first start of this node", { nodeId: identity.nodeId });
    return identity;
  }

  async #connect(identity: Identity): Promise<void> {
    const { clock, random, transportObserver: observer, snapshotsDirectory: directory } = this.#deps;
    const { tls, snapshotBytesPerSecond } = this.#settings;
    const { log } = this;
    const transport = new RaftTransport(
      {
        identity,
        clock,
        random,
        observer,
        onUnreachable: (node) => log.node?.peerUnreachable(node),
        token: this.#deps.internalToken,
        ...(tls && { tls }),
      },
      { ...defaultRaftTransportSettings, snapshotBytesPerSecond },
    );
    const snapshots = new SnapshotReceiver({
      directory,
      onSnapshot: async (from, term, fileName, position) => {
        const { membership } = await this.#deps.snapshots.receive(fileName, { position, ...identity });
        // The node decides whether to install the snapshot.
        log.node?.snapshotReceived(from, term, { position, membership });
        return true;
      },
    });
    await snapshots.start();
    this.#opened.use(snapshots);
    this.#opened.use(transport);
    this.#transport = transport;
    this.#network.connect(transport);
    this.#transportService = raftTransportService({
      identity,
      chainOf: chainValue,
      onMessage: (message) => log.node?.receive(message),
      snapshots,
      observer,
      closing: this.#closing.signal,
    });
    this.#isEmpty = false;
  }

  async #tickUntil(stop: AbortSignal): Promise<void> {
    const { clock } = this.#deps;
    if ((this.log.node?.status().term ?? 0) <= FIRST_TERM) {
      await waitForPeersToBootstrap({ ...this.#deps, client: this.#client }, this.#settings, stop);
    }
    for (;;) {
      await clock.sleep(this.#isLoneLeader ? LONE_TICK_MS : TICK_MS, stop);
      this.log.tick();
    }
  }

  get #isLoneLeader(): boolean {
    const { node } = this.log;
    return node?.status().role === "leader" && membersOf(node.membership).length === 1;
  }

  /**
   * Periodically closes connections to nodes that have left the group. On the leader, this also
   * promotes learners that have caught up.
   */
  async #maintainMembersUntil(stop: AbortSignal): Promise<void> {
    for (;;) {
      await this.#deps.clock.sleep(this.#isLoneLeader ? LONE_TICK_MS : MEMBERS_INTERVAL_MS, stop);
      const { node } = this.log;
      const status = node?.status();
      if (!node || !status) continue;
      const { membership, isMembershipCommitted: isCommitted, peers } = node;
      this.#transport?.retain([...membership.voters, ...membership.outgoing, ...membership.learners]);
      if (status.role !== "leader") continue;
      const target = planPromotion({ membership, isCommitted, peers, ...status });
      if (!target) continue;
      const index = node.changeMembership(target);
      this.#deps.logger.info("promoting a learner to voter", { voters: target.voters.join(","), index });
    }
  }

  /**
   * A leader stops sending to a node as soon as it removes it, so the node cannot tell its removal
   * from the loss of the leader. It has to ask its peers. So does a node that is not a voter, since
   * it holds no elections and therefore never notices that its leader is silent.
   */
  async #watchMemberStatusUntil({ clusterId, nodeId }: Identity, stop: AbortSignal): Promise<void> {
    for (;;) {
      await this.#deps.clock.sleep(MEMBER_STATUS_INTERVAL_MS, stop);
      const { node } = this.log;
      if (!node) continue;
      if (node.status().leader !== undefined && node.membership.voters.includes(nodeId)) {
        this.#memberStatus = "unknown";
        continue;
      }
      const names = new Set([...membersOf(node.membership).map(nameOf), ...this.#settings.initialPeers]);
      names.delete(nameOf(nodeId));
      const members = await untilAborted(this.#client.membersOf(clusterId, [...names]), stop);
      if (members) this.#memberStatus = members.includes(nodeId) ? "unreached" : "removed";
      else if (this.#memberStatus !== "removed") this.#memberStatus = "unknown";
    }
  }

  async #checkUntil(stop: AbortSignal): Promise<void> {
    for (;;) {
      await this.#deps.clock.sleep(this.#settings.checkEveryMs ?? CHECK_INTERVAL_MS, stop);
      await this.#memberCheck.check(stop);
    }
  }

  /**
   * Transfers leadership to the most up-to-date voter before this node shuts down, and waits
   * briefly for the transfer to finish.
   */
  async #transferLeadership(): Promise<void> {
    const { node } = this.log;
    const { clock } = this.#deps;
    if (node?.status().role !== "leader" || node.peers.length === 0) return;
    const endMs = clock.monotonicMs() + TRANSFER_TIMEOUT_MS;
    // A newly elected leader may not have heard from any peer yet, so wait for a possible next
    // leader to respond.
    while (nextLeaderOf(node) === undefined && clock.monotonicMs() < endMs) await clock.sleep(POLL_MS);
    const next = nextLeaderOf(node);
    if (next === undefined || node.transfer(next) !== undefined) return;
    this.#deps.logger.info("transferring leadership", { to: nameOf(next) });
    while (node.status().role === "leader" && clock.monotonicMs() < endMs) await clock.sleep(POLL_MS);
  }
}

function withLargeMessages(service: ServiceRegistration): ServiceRegistration {
  return { ...service, readMaxBytes: service.readMaxBytes ?? SERVICE_READ_MAX_BYTES };
}

/**
 * Picks the next leader: among the voters that have responded recently, the one with the most
 * up-to-date log.
 */
function nextLeaderOf(node: Pick<RaftNode<unknown>, "membership" | "peers">): string | undefined {
  const { voters } = node.membership;
  const [next] = node.peers
    .filter((peer) => peer.isActive && voters.includes(peer.node))
    .toSorted((a, b) => b.matchIndex - a.matchIndex);
  return next?.node;
}
