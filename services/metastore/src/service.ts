import { commandLine } from "@hearth/config";
import type { DiskError } from "@hearth/errors";
import { nameOf } from "@hearth/raft";
import { undiciTransport, type ClosableTransport, type ServiceRegistration } from "@hearth/rpc";
import { scaledLimit, TaskGroup } from "@hearth/runtime";
import { compactionSettingsOf } from "./compaction/config.ts";
import { createComponents, type Components, type MetastoreServiceDeps } from "./components.ts";
import type { MetastoreSettings } from "./config.ts";
import { monitorDiskUntil, SNAPSHOT_BYTES, SnapshotTaker } from "./log-maintenance.ts";
import { forecastStorageUntil } from "./leader/retention/storage-forecast.ts";
import { startLeaderLoops } from "./leader/leader-loops.ts";
import type { BucketOwnership } from "./leader/ownership/bucket-ownership.ts";
import { CompactionMetrics, publishStateMetrics } from "./metrics/state-metrics.ts";
import { observeLog, reportVerdict, RaftMetrics } from "./metrics/raft-metrics.ts";
import { metastoreMetrics, type MetastoreMetrics } from "./metrics/metrics.ts";
import { clusterOf, openNodeFiles, type NodeFiles } from "./node-files.ts";
import {
  type Directory,
  diskProblem,
  hasPeers,
  parseBindAddress,
  RaftGroup,
  type MemberStatus,
  HARD_STATE_FILE,
  type LogStatus,
} from "@hearth/raft-node";
import { STATE_VERSION, STATE_VERSIONS } from "./state/command-codec.ts";
import type { CommandResult } from "./state/metastore-state.ts";
import { MetastoreStateMachine } from "./state/metastore-state-machine.ts";

const MB = 1_000_000;
/**
 * The maximum total size of the log entries that we keep even though a snapshot already covers
 * them. This is usually enough to keep every entry since the previous snapshot. A start reads
 * them all, so a small process keeps fewer.
 */
const TRAILING_BYTES = 2 * SNAPSHOT_BYTES;
/**
 * How far a node's applied index may lag behind its commit index before the node is reported as not
 * ready. A node within this distance will catch up soon.
 */
const MAX_LAG_ENTRIES = 10_240;

/** Nodes with empty disks can neither join a minority, nor form a group without it. */
const LOST_MAJORITY = `If most nodes have lost their disks, restart the rest with an empty -metastore.raft.dir too, and run '${commandLine("rebuild-index")}'`;

/** Client settings for calls to the services of another metastore node. */
const PEER_CONNECTION = {
  maxConnections: 64,
  connectTimeoutMs: 5_000,
  defaultTimeoutMs: 30_000,
  readMaxBytes: 100 * 2 ** 20,
};

const READINESS_POLL_MS = 500;

/**
 * A single metastore node. This class opens the node's files, runs its background tasks and reports
 * its readiness.
 */
export class MetastoreService implements AsyncDisposable {
  readonly #settings: MetastoreSettings;
  readonly #deps: MetastoreServiceDeps;
  readonly #metrics: MetastoreMetrics;
  readonly #raftMetrics: RaftMetrics;
  readonly #stateMachine: MetastoreStateMachine;
  readonly #tasks: TaskGroup;
  #group: RaftGroup<CommandResult> | undefined;
  #catchUp: Components["catchUp"] | undefined;
  #ownership: BucketOwnership | undefined;
  /** The directory that contains the log and the hard state. */
  #directory: Directory | undefined;
  /**
   * The monotonic time at which this node last caught up with the leader's Raft log, or undefined
   * while it is lagging behind.
   */
  #caughtUpSinceMs: number | undefined;
  /** The last index in the log when the node opened it. */
  #indexAtStart = Infinity;
  #services: readonly ServiceRegistration[] = [];

  constructor(settings: MetastoreSettings, deps: MetastoreServiceDeps) {
    this.#settings = settings;
    this.#deps = deps;
    this.#metrics = metastoreMetrics(deps.registry);
    this.#stateMachine = new MetastoreStateMachine(deps.memoryBytes);
    this.#metrics.indexLimitBytes.set(this.#stateMachine.limit.limitBytes);
    deps.registry.onScrape(() =>
      this.#metrics.voters.set(this.#group?.log.node?.membership.voters.length ?? 0),
    );
    this.#raftMetrics = new RaftMetrics(this.#metrics, deps.registry);
    this.#tasks = new TaskGroup((name, error) =>
      deps.onFatal(`task ${name} failed: ${String(error)}`, error),
    );
  }

  /**
   * Opens the node's files and starts serving. If the files are corrupt, the node keeps running but
   * does not become ready, and {@link readinessProblem} reports the reason.
   *
   * @throws {KvLockedError} if another process is using the files.
   * @throws if a disk operation fails.
   */
  async start(): Promise<void> {
    const { clock, logger } = this.#deps;
    const startMs = clock.monotonicMs();
    const files = await openNodeFiles(this.#settings, clock);
    const group = this.#createGroup(files);
    this.#group = group;
    const parts = this.#connect(group, files.directory);
    const open = async (stop: AbortSignal): Promise<void> => {
      await group.start(stop);
      this.#metrics.restoreSeconds.observe((clock.monotonicMs() - startMs) / 1000);
      const status = group.log.status();
      if (status.role === "corrupt" || status.role === "failed") return;
      this.#indexAtStart = status.lastIndex;
      logger.info("metastore is open", { ...status, blockCount: this.#stateMachine.state.index.blockCount });
      await parts.catchUp.start(this.#stateMachine.state.now.wallMs, stop);
      this.#startLoops(group, parts);
      await parts.ownership.confirm(stop);
      await parts.catchUp.wait(stop);
      if (hasPeers(this.#settings)) await this.#untilReady(stop);
    };
    // A node in a multi-node group may have to wait for its peers. Start it in the background, so
    // that it can report why it is not ready while it waits.
    if (hasPeers(this.#settings)) this.#tasks.spawn("metastore", open);
    else await open(this.#tasks.signal);
  }

  /** The wait after catching up begins when we notice it, and there may be no probe that asks. */
  async #untilReady(stop: AbortSignal): Promise<void> {
    while (this.readinessProblem() !== undefined) await this.#deps.clock.sleep(READINESS_POLL_MS, stop);
    this.#deps.logger.info("metastore is ready");
  }

  /**
   * The RPC services that this node offers to the rest of the system. The list is empty until
   * {@link start} populates it.
   */
  get services(): readonly ServiceRegistration[] {
    return this.#services;
  }

  /**
   * The names of the other nodes in the group. A node's name is also its Raft address. Until this
   * node has loaded the membership from disk, the configured bootstrap peers are returned.
   */
  get peerNames(): readonly string[] {
    const { serverId, bootstrapPeers } = this.#settings;
    const membership = this.#group?.log.node?.membership;
    const members = membership && [...membership.voters, ...membership.outgoing, ...membership.learners];
    const names = new Set(members?.map(nameOf) ?? bootstrapPeers);
    return [...names].filter((name) => name !== serverId);
  }

  /**
   * Connects to another node's RPC services through its Raft port. The caller must close the
   * returned transport.
   */
  connectPeer(name: string): ClosableTransport {
    const tls = this.#deps.peerTls;
    return undiciTransport({
      ...PEER_CONNECTION,
      origin: `${tls ? "https" : "http"}://${name}`,
      token: this.#deps.internalToken,
      ...(tls && { tls }),
    });
  }

  /**
   * Whether a disk failure has stopped this node, in which case the process must restart. See
   * {@link diskProblem}.
   */
  get isCutOffFromDisk(): boolean {
    return this.#group?.log.isCutOffFromDisk ?? false;
  }

  /** Whether this node is healthy, but has no leader because other nodes are down. */
  get waitsForPeers(): boolean {
    return this.#group?.peerOutage.isProven === true && this.status()?.problem === undefined;
  }

  /**
   * Returns the reason why this node is not ready to serve, or undefined if it is ready. Disk
   * failures are reported separately, by {@link diskProblem}.
   */
  readinessProblem(): string | undefined {
    const group = this.#group;
    if (!group) return "the metastore has not started yet";
    if (group.log.isCutOffFromDisk) return undefined;
    const status = group.log.status();
    if (status.problem !== undefined) return status.problem;
    if (!hasPeers(this.#settings)) return this.#singleNodeProblem(status) ?? this.#bucketProblem();
    const problem =
      groupProblem(status, group.log.node?.status().leader, group.memberStatus) ??
      replayProblem(status, this.#indexAtStart) ??
      this.#bucketProblem();
    if (problem !== undefined) {
      this.#caughtUpSinceMs = undefined;
      // Anybody can call us with a wrong internal token, so a rejected token may explain a problem,
      // but is never one itself.
      const rejection = this.#deps.internalToken?.recentProblem;
      return rejection === undefined ? problem : `${problem}; the cause may be: ${rejection}`;
    }
    const nowMs = this.#deps.clock.monotonicMs();
    this.#caughtUpSinceMs ??= nowMs;
    const remainingMs = this.#settings.minReadyDurationMs - (nowMs - this.#caughtUpSinceMs);
    return remainingMs > 0
      ? `the metastore has caught up and will be ready in ${Math.ceil(remainingMs / 1000)} s`
      : undefined;
  }

  /**
   * Returns an error that explains why the disk is not writable, or undefined if no problem is
   * found.
   *
   * @param options.writesTestFile - whether to test the disk with a small write.
   */
  async diskProblem({
    writesTestFile,
  }: {
    readonly writesTestFile: boolean;
  }): Promise<DiskError | undefined> {
    const { raftDir: path } = this.#settings;
    const directory = this.#directory;
    return directory && diskProblem(directory, { path, ownFile: HARD_STATE_FILE, writesTestFile });
  }

  /** On the leader, says which profiles the index may lack and why, unless it is complete. */
  indexProblem(): string | undefined {
    return this.status()?.role === "leader" ? this.#catchUp?.problem : undefined;
  }

  status(): LogStatus | undefined {
    return this.#group?.log.status();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#tasks.stop();
    await this.#group?.[Symbol.asyncDispose]();
  }

  #bucketProblem(): string | undefined {
    return this.#ownership?.problem ?? this.#catchUp?.startProblem();
  }

  #singleNodeProblem({ role }: LogStatus): string | undefined {
    if (role === "leader") return undefined;
    const peers = this.peerNames;
    return peers.length === 0
      ? `the metastore is ${role}`
      : `the metastore's files belong to a group with other nodes: restart with -metastore.raft.bootstrap-peers=${peers.join(",")}`;
  }

  #connect(group: RaftGroup<CommandResult>, directory: Directory): Components {
    const { log } = group;
    const metrics = this.#metrics;
    const stateMachine = this.#stateMachine;
    const connectPeer = (name: string): ClosableTransport => this.connectPeer(name);
    const node = { ...this.#deps, group, stateMachine, directory, metrics, connectPeer, tasks: this.#tasks };
    const parts = createComponents({ ...node, peerNames: () => this.peerNames }, this.#settings);
    this.#ownership = parts.ownership;
    this.#catchUp = parts.catchUp;
    this.#services = parts.services;
    const compactionMetrics = new CompactionMetrics(metrics, compactionSettingsOf(this.#settings));
    this.#deps.registry.onScrape(() => {
      const { state } = stateMachine;
      publishStateMetrics(metrics, log.status(), state);
      this.#raftMetrics.publishPeers(log.node?.peers ?? []);
      compactionMetrics.publish(state.compaction, state.now.wallMs);
      const { gap } = parts.completeness;
      metrics.indexLag.set(gap ? Math.max(1, (this.#deps.clock.nowMs() - gap.startMs) / 1000) : 0);
      for (const [setting, count] of parts.cutoffs.heldCounts())
        metrics.heldCleanups.set({ setting }, parts.isLeader() ? count : 0);
    });
    return parts;
  }

  #startLoops(group: RaftGroup<CommandResult>, parts: Components): void {
    const { log } = group;
    const { clock, logger, onFatal } = this.#deps;
    const { isLeader, ownership, catchUp } = parts;
    const metrics = this.#metrics;
    const tasks = this.#tasks;
    const snapshots = new SnapshotTaker({ log, clock, metrics, logger });
    const monitor = {
      log,
      snapshots,
      clock,
      logger,
      raftMetrics: this.#raftMetrics,
      findProblem: () => this.diskProblem({ writesTestFile: false }),
      onStuck: () => onFatal("a write to the metastore's log hangs"),
    };
    tasks.spawn("disk monitor", (stop) => monitorDiskUntil(monitor, stop));
    const index = () => this.#stateMachine.state.index;
    tasks.spawn("index limit", (stop) => this.#stateMachine.limit.watchUntil(index, this.#deps, stop));
    tasks.spawn("snapshots", (stop) => snapshots.takeUntil(this.#settings, stop));
    const mayCleanUp = async (signal: AbortSignal): Promise<boolean> =>
      isLeader() && (await ownership.confirm(signal)) && catchUp.hasBlocks;
    // Whether this node leads a group that already writes the newest version of commands.
    const leadsCurrentNodes = (): boolean => isLeader() && group.commandVersion === STATE_VERSION;
    const leaderDeps = { ...this.#deps, ...parts, metrics, stateMachine: this.#stateMachine, mayCleanUp };
    // A process that was started to take the bucket over is a maintenance command. It does not know
    // the limits of tenants, and must remove nothing.
    if (!this.#deps.takesOverBucket)
      startLeaderLoops(tasks, { ...leaderDeps, leadsCurrentNodes }, this.#settings);
    const completeIndex = () => (isLeader() && catchUp.hasBlocks ? index() : undefined);
    const forecast = { ...this.#deps, metrics, completeIndex, graceMs: this.#settings.cleanupGraceMs };
    tasks.spawn("storage forecast", (stop) => forecastStorageUntil(forecast, stop));
    tasks.spawn("clocks", (stop) => parts.groupClock.compareUntil(stop));
    tasks.spawn("bucket owner", (stop) => ownership.watchUntil(stop));
    tasks.spawn("liveness probes", (stop) => ownership.respondUntil(stop));
    tasks.spawn("catch-up", (stop) => catchUp.keepUpUntil(stop));
  }

  #createGroup(files: NodeFiles): RaftGroup<CommandResult> {
    const settings = this.#settings;
    const { clock, random, logger, requestMetrics, internalToken, onFatal } = this.#deps;
    this.#directory = files.directory;
    const observing = {
      metrics: this.#metrics,
      raftMetrics: this.#raftMetrics,
      logger,
      hasPeers: hasPeers(settings),
      lastCommand: () => this.#stateMachine.lastCommand,
      onFailed: onFatal,
    };
    return new RaftGroup<CommandResult>(
      {
        ...files,
        stateMachine: this.#stateMachine,
        clock,
        random,
        logger,
        requestMetrics,
        internalToken,
        connections: this.#deps.connections,
        observer: observeLog(observing),
        transportObserver: this.#raftMetrics.transportObserver,
        versions: STATE_VERSIONS,
        services: () => this.#services,
        onVerdict: (report) => reportVerdict(report, observing),
        onFailure: (name, error) => onFatal(`task ${name} failed: ${String(error)}`, error),
      },
      {
        listen: hasPeers(settings) ? parseBindAddress(settings) : undefined,
        tls: this.#deps.peerTls,
        ...clusterOf(settings),
        trailingEntries: settings.trailingLogs,
        trailingBytes: scaledLimit(TRAILING_BYTES),
        retainedSnapshots: settings.snapshotsRetain,
        snapshotCompression: settings.snapshotCompression,
        snapshotBytesPerSecond:
          settings.snapshotRateLimitMb === 0 ? Infinity : settings.snapshotRateLimitMb * MB,
      },
    );
  }
}

/**
 * Returns the reason why this node is cut off from its multi-node group or lags behind it, or
 * undefined if the node has caught up with the Raft log.
 */
function groupProblem(
  status: LogStatus,
  leader: string | undefined,
  memberStatus: MemberStatus,
): string | undefined {
  if (status.role === "starting")
    return `the metastore is opening its files or waiting for its peers. ${LOST_MAJORITY}`;
  if (memberStatus === "removed")
    return "this node was removed from the metastore's group, which works without it: stop it, or empty its directories and start it again to rejoin";
  if (leader === undefined && memberStatus === "unreached")
    return "the metastore has a leader, but this node does not hear from it: check that the other nodes can reach the address in -metastore.raft.server-id";
  // `hearth status` looks for the first words.
  if (leader === undefined)
    return `the metastore has no leader: if this lasts, start the nodes that are down, since more than half must run. ${LOST_MAJORITY}`;
  const lag = status.commitIndex - status.appliedIndex;
  return lag > MAX_LAG_ENTRIES
    ? `the metastore is catching up with its leader: behind_entries=${lag}`
    : undefined;
}

/**
 * A restarted node must apply its log again. If a rollout went on before that, the node might be
 * made the leader, and would keep all writers waiting.
 */
function replayProblem({ appliedIndex, lastIndex }: LogStatus, indexAtStart: number): string | undefined {
  // The leader may have discarded the end of the log.
  const left = Math.min(indexAtStart, lastIndex) - appliedIndex;
  return left > 0 ? `the metastore is applying its log after a restart: behind_entries=${left}` : undefined;
}
