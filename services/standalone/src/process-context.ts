import { readFile } from "node:fs/promises";
import type { Transport } from "@connectrpc/connect";
import { type Auth, AuthFiles, type InternalToken } from "@hearth/auth";
import { targetsOf, type Target } from "@hearth/config";
import { invariant } from "@hearth/errors";
import { RuntimeLimits } from "@hearth/limits";
import { hasPeers, type MetastoreService } from "@hearth/metastore";
import {
  bucketLocation,
  checkAtStartup,
  ignoresCase,
  InstrumentedObjectStore,
  objectStoreMetrics,
  openObjectStore,
  type BucketSource,
  type ObjectStore,
} from "@hearth/object-store";
import { withServiceName } from "@hearth/query-frontend";
import {
  inProcessTransport,
  requestMetrics,
  serverInterceptors,
  type RequestMetrics,
  type ServiceRegistration,
} from "@hearth/rpc";
import {
  defaultPoolSettings,
  GroupTransport,
  metastoreClients,
  MetastoreGroup,
  parseTarget,
  ServicePool,
  type MetastoreClients,
} from "@hearth/rpc/clients";
import { systemClock, systemRandom, TaskGroup, type Clock, type Random } from "@hearth/runtime";
import { textOfFile } from "@hearth/runtime/text-encoding";
import {
  limitConnections,
  type OpenConnections,
  CertificateFiles,
  type CertificateSettings,
  handshakeOptions,
  type MutualTls,
  mutualTls,
  TlsMetrics,
} from "@hearth/server";
import { createLogger, MetricRegistry, type RootLogger } from "@hearth/telemetry";
import { TenantDeletions, TenantSettings } from "@hearth/tenant-store";
import { DebugInfoStore } from "@hearth/tenant-store/debug-files";
import { type MemoryPool, Threads } from "@hearth/worker-pool";
import { type HearthSettings, isSingleProcess, maxCallMs } from "./settings.ts";
import { mutualTlsSettings } from "./mutual-tls-settings.ts";

/** Senders push every 15 seconds, so an ingest thread that was idle for longer served a burst. */
const THREAD_IDLE_MS = 30_000;

/**
 * Holds everything that the components of a process share: settings, the object store, metrics and
 * clients. This class opens the shared resources, and `HearthProcess` closes them by disposing of
 * {@link resources}.
 */
export class ProcessContext {
  readonly settings: HearthSettings;
  /** The settings as they were loaded, before values were derived from the memory limit. */
  readonly loadedSettings: HearthSettings;
  readonly logger: RootLogger;
  /** The memory that the worker threads share. It is set before any service starts. */
  memory: MemoryPool | undefined;
  readonly clock: Clock = systemClock;
  readonly random: Random = systemRandom;
  readonly registry: MetricRegistry;
  readonly requestMetrics: RequestMetrics;
  readonly tlsMetrics: TlsMetrics;
  /** The connections of all ports. */
  readonly connections: OpenConnections;
  /**
   * Owns the components of this process and every resource that the process has opened. Disposing
   * this stack closes them all in reverse order.
   */
  readonly resources: AsyncDisposableStack = new AsyncDisposableStack();
  readonly tasks: TaskGroup;
  /**
   * The internal RPC services that this process provides, in the order in which they were started.
   */
  readonly services: ServiceRegistration[] = [];
  readonly tenantDeletions: TenantDeletions = new TenantDeletions({
    clock: this.clock,
    fetch: (request, signal) => {
      invariant(this.#deletionsClient, "deletions were looked up before followDeletions was called");
      return withServiceName("metastore", this.#deletionsClient.getDeletionsInForce(request, { signal }));
    },
  });
  readonly debugInfo: DebugInfoStore = new DebugInfoStore(this);
  readonly tenantSettings: TenantSettings = new TenantSettings(this);
  /**
   * Owns the object store, so that the store is closed after all components, even if it was opened
   * later than they were.
   */
  readonly #storage = new AsyncDisposableStack();
  readonly #pools = new Map<string, ServicePool>();
  #authFiles: AuthFiles | undefined;
  #httpTls: CertificateFiles | undefined;
  #internalTls: MutualTls | undefined;
  #ingestThreads: Threads | undefined;
  #objectStore: Promise<ObjectStore> | undefined;
  /** The metastore node in this process, once it has started. */
  metastore: MetastoreService | undefined;
  #metastoreGroup: MetastoreGroup | undefined;
  #deletionsClient: MetastoreClients["deletions"] | undefined;

  constructor(
    settings: HearthSettings,
    logger: RootLogger,
    onFailure: (problem: string, cause?: unknown) => void,
    loadedSettings: HearthSettings = settings,
  ) {
    this.settings = settings;
    this.loadedSettings = loadedSettings;
    this.logger = logger;
    this.registry = new MetricRegistry(settings.metrics);
    this.requestMetrics = requestMetrics(this.registry);
    this.connections = limitConnections({
      clock: this.clock,
      logger: logger.child("server"),
      metrics: this.requestMetrics,
    });
    this.tlsMetrics = new TlsMetrics(this.registry);
    this.tasks = new TaskGroup((name, error) => onFailure(`task ${name} failed: ${String(error)}`, error));
    this.resources.defer(() => logger.flush());
    this.resources.defer(() => this.tasks.stop());
    this.resources.use(this.#storage);
  }

  /** The dependencies that nearly every service in the process needs. */
  get shared(): Pick<ProcessContext, "clock" | "memory" | "random" | "registry"> {
    const { clock, memory, random, registry } = this;
    return { clock, memory, random, registry };
  }

  runs(target: Target): boolean {
    const targets = targetsOf(this.settings.process.target);
    // The monitor, which checks for regressions and sends alerts, is part of every query frontend.
    if (target === "monitor" && targets.includes("query-frontend")) return true;
    return targets.includes("all") || targets.includes(target);
  }

  runsOnly(target: Target): boolean {
    return targetsOf(this.settings.process.target).every((each) => each === target);
  }

  /**
   * Returns the threads that the distributor, the segment writer and the scraper share. That is
   * cheaper than a pool for each, because every thread compiles and keeps its own copy of the code.
   *
   * Resources are closed in reverse order, so call this before starting a component that uses the
   * pool. Otherwise the pool would be closed while the component is still running.
   */
  ingestThreads(): Threads {
    const { distributor, segmentWriter, scrape } = this.settings;
    const counts = [
      this.runs("distributor") ? distributor.workerThreads : 1,
      this.runs("segment-writer") ? segmentWriter.buildThreads : 1,
      this.runs("scraper") ? scrape.workerThreads : 1,
    ];
    return (this.#ingestThreads ??= this.resources.use(
      new Threads({
        role: "ingest",
        maxThreads: Math.max(1, ...counts),
        reservesLastThread: true,
        idleTimeoutMs: THREAD_IDLE_MS,
        memory: this.memory,
      }),
    ));
  }

  /**
   * Opens the object store and returns the source that worker threads should read from. With the
   * filesystem backend, the source is the directory path. With any other backend, it is the store
   * itself.
   */
  async bucketForThreads(): Promise<BucketSource> {
    const { storage } = this.settings;
    const store = await this.openObjectStore();
    return storage.backend === "filesystem" ? { dir: bucketLocation(storage) } : { store };
  }

  /**
   * Returns the object store, opening it on first use. A process that never calls this method does
   * not need access to the bucket. The store is added to {@link resources}, and is closed after the
   * components that use it.
   */
  openObjectStore(): Promise<ObjectStore> {
    this.#objectStore ??= this.#openObjectStore().catch((error: unknown) => {
      this.#objectStore = undefined;
      throw error;
    });
    return this.#objectStore;
  }

  /**
   * Opens the object store and instruments it with metrics. For a remote bucket, it also checks
   * that this process has access.
   *
   * @throws {DiskError | StorageError} if the bucket is unusable.
   */
  async #openObjectStore(): Promise<ObjectStore> {
    const { storage } = this.settings;
    const store = this.#storage.use(await openObjectStore(storage, this, this.tasks.signal));
    const writes = this.runs("segment-writer") || this.runs("compaction-worker") || this.runs("metastore");
    if (storage.backend !== "filesystem") {
      // The remaining components can work without the bucket, and open it on demand.
      if (writes || this.runs("query-backend"))
        await checkAtStartup(store, writes ? "write" : "read", this, this.tasks.signal);
    } else {
      await this.#warnAboutLocalBucket();
    }
    return new InstrumentedObjectStore(store, {
      bucket: storage.backend,
      logger: this.logger.child("storage"),
      metrics: objectStoreMetrics(this.registry),
      clock: this.clock,
    });
  }

  async #warnAboutLocalBucket(): Promise<void> {
    const { storage, process: own } = this.settings;
    if (own.multitenancyEnabled && (await ignoresCase(bucketLocation(storage)))) {
      this.logger.warn(
        "the file system of the bucket ignores case, so tenants whose names differ only in case are not kept apart; use lowercase names, or a case-sensitive volume",
      );
    }
  }

  /** Reads the files for authentication and TLS. Call this before any port or connection opens. */
  async openAuth(): Promise<void> {
    // The audit log has a logger of its own, so that `-log.level` cannot silence it.
    const logger = createLogger(
      { ...this.settings.logging, level: "info" },
      { clock: this.clock, sink: process.stderr },
    );
    this.resources.defer(() => logger.flush());
    const files = await AuthFiles.open(this.settings.auth, {
      ...this.shared,
      auditLogger: logger.child("audit"),
      multitenancyEnabled: this.settings.process.multitenancyEnabled,
    });
    this.#authFiles = files;
    this.tasks.spawn("auth", (stop) => files.reloadUntil(stop));
    const { httpTls } = this.settings;
    if (httpTls.certPath !== "") {
      const handshake = handshakeOptions(httpTls);
      this.#httpTls = await this.#openCertificate({ ...httpTls, use: "http", handshake });
    }
    this.#internalTls = await this.openMutualTls("grpc");
  }

  /** Reads the certificate of an internal port. Returns undefined if the port has no TLS. */
  async openMutualTls(use: "grpc" | "raft"): Promise<MutualTls | undefined> {
    const settings = mutualTlsSettings(this.settings)[use];
    if (settings.caPath === "") return undefined;
    return mutualTls(await this.#openCertificate({ ...settings, use }), settings, this);
  }

  async #openCertificate(settings: CertificateSettings): Promise<CertificateFiles> {
    invariant(this.#authFiles, "openAuth has been called");
    const deps = { clock: this.clock, metrics: this.tlsMetrics, audit: this.#authFiles.audit };
    const files = await CertificateFiles.open(settings, deps);
    this.tasks.spawn("tls", (stop) => files.reloadUntil(this.settings.httpTls.reloadPeriodMs, stop));
    return files;
  }

  /** The certificate of the ports for clients and operators, or undefined without TLS. */
  get httpTls(): CertificateFiles | undefined {
    invariant(this.#authFiles, "openAuth has been called");
    return this.#httpTls;
  }

  /** The certificate for calls between processes, or undefined without mutual TLS. */
  get internalTls(): MutualTls | undefined {
    invariant(this.#authFiles, "openAuth has been called");
    return this.#internalTls;
  }

  /** Undefined without `-auth.file`. */
  get auth(): Auth | undefined {
    invariant(this.#authFiles, "openAuth has been called");
    return this.#authFiles.auth;
  }

  get internalToken(): InternalToken {
    invariant(this.#authFiles, "openAuth has been called");
    return this.#authFiles.internalToken;
  }

  async openLimits(): Promise<RuntimeLimits> {
    const limits = new RuntimeLimits(this.settings.limits, this.settings.runtimeConfig, {
      clock: this.clock,
      logger: this.logger.child("limits"),
      registry: this.registry,
      readFile: (path) => readFile(path).then(textOfFile),
    });
    await limits.start();
    this.tasks.spawn("limits", (stop) => limits.reloadUntil(stop));
    return limits;
  }

  /**
   * Whether this process runs a metastore node that has peers or can accept peers later. If so, the
   * local node is not necessarily the leader.
   */
  get metastoreHasPeers(): boolean {
    return this.runs("metastore") && hasPeers(this.settings.metastore);
  }

  /** Whether this process is the whole installation, so that no other process calls it. */
  get isSingleProcess(): boolean {
    return isSingleProcess(this.settings);
  }

  /**
   * The Raft group that the local metastore node belongs to. It is undefined if this process has
   * not started a metastore, or if the metastore has no peers.
   */
  get metastoreGroup(): MetastoreGroup | undefined {
    return this.#metastoreGroup;
  }

  /**
   * Makes a running metastore's RPC services available to the other components of this process.
   * Call this before starting any component that uses the metastore.
   */
  addMetastore(metastore: MetastoreService): void {
    this.services.push(...metastore.services);
    this.metastore = metastore;
    if (!this.metastoreHasPeers) return;
    const own = { name: this.settings.metastore.serverId, transport: this.inProcess() };
    this.#metastoreGroup = new MetastoreGroup(own, metastore);
    this.resources.use(this.#metastoreGroup);
  }

  /**
   * Connects {@link tenantDeletions} to the metastore. Call this before starting a component that
   * keeps tenants' data outside of blocks. Later calls do nothing.
   */
  async followDeletions(): Promise<void> {
    if (this.#deletionsClient) return;
    const transport = await this.transportTo("metastore", this.settings.addresses.metastore);
    this.#deletionsClient = metastoreClients(transport).deletions;
    // Closing a connection waits for its calls, so polling must stop before the connection closes.
    const tasks = new TaskGroup((name, error) => this.logger.error("task failed", { name, error }));
    this.resources.defer(() => tasks.stop());
    tasks.spawn("deletions", (stop) => this.tenantDeletions.followUntil(stop));
  }

  /**
   * Returns a transport for calling the `target` component. Calls stay in memory if this process
   * runs that component, and otherwise go over the network to `address`.
   *
   * Calls to the metastore are routed to its leader. If this process runs a metastore node, we call
   * that node's Raft group and ignore `address`, because the address could point to a different
   * installation.
   */
  async transportTo(target: Target, address: string): Promise<Transport> {
    if (target === "metastore" && this.#metastoreGroup) return new GroupTransport(this.#metastoreGroup, this);
    if (this.runs(target)) return this.inProcess();
    const pool = await this.openPool(address);
    return target === "metastore" ? new GroupTransport(pool, this) : pool;
  }

  /**
   * Returns an in-memory transport for calling the RPC services registered in this process so far.
   */
  inProcess(): Transport {
    const interceptors = serverInterceptors({
      logger: this.logger.child("rpc"),
      clock: this.clock,
      maxDurationMs: maxCallMs(this.settings),
      metrics: this.requestMetrics,
    });
    return inProcessTransport(this.services, interceptors);
  }

  /**
   * Returns a pool of connections to all the processes that `address` resolves to. The pool is
   * opened on first use and shared by all components.
   */
  async openPool(address: string): Promise<ServicePool> {
    const known = this.#pools.get(address);
    if (known) return known;
    const tls = this.internalTls;
    const pool = new ServicePool(
      parseTarget(address),
      { ...defaultPoolSettings, token: this.internalToken, ...(tls && { tls }) },
      {
        clock: this.clock,
        random: this.random,
        logger: this.logger.child("clients"),
      },
    );
    this.#pools.set(address, pool);
    this.resources.use(pool);
    await pool.start();
    return pool;
  }
}
