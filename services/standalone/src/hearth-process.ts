import { flushCompileCache } from "node:module";
import type { Transport } from "@connectrpc/connect";
import { renderSettings, thisBuild } from "@hearth/config";
import type { ProcessStatus } from "@hearth/console";
import { adaptationLimitsOf } from "@hearth/distributor";
import { diskErrorOf, type DiskError } from "@hearth/errors";
import type { RuntimeLimits } from "@hearth/limits";
import { AdaptivePlacement } from "@hearth/placement";
import { outboundAgent } from "@hearth/rpc/outbound";
import { scaleLimits, systemClock } from "@hearth/runtime";
import {
  accessOnAdminPort,
  accessOnClientPort,
  createServer,
  listenProblem,
  loggingOutages,
  movedServices,
  operationsRoutes,
  ProcessHealth,
  Readiness,
  type HearthServer,
  type OperatorAccess,
  type OperatorFunctions,
  type ReadinessScope,
  type Routes,
  type ServerDeps,
} from "@hearth/server";
import type { MaintenanceSocket } from "@hearth/server/maintenance";
import {
  createLogger,
  registerBuildInfo,
  startTracing,
  type RootLogger,
  type TracingPlan,
} from "@hearth/telemetry";
import { clientFeatures } from "@hearth/tenant-api";
import { processMemory, RunningThreads } from "@hearth/worker-pool";
import {
  adminListener,
  internalListener,
  publicListener,
  requireProtectedPorts,
  withListenAddress,
  type Listener,
} from "./listeners.ts";
import { requireKnownPeers } from "./mutual-tls-settings.ts";
import { planBudget, type Budget } from "./memory/budget.ts";
import { readContainerLimits } from "./memory/container-limits.ts";
import { startMemoryWatch } from "./memory/start-memory-watch.ts";
import { startThreadWatch } from "./start-thread-watch.ts";
import { localUrl, startupMessage } from "./startup-message.ts";
import { type Component, withDependencyChecks } from "./components/component.ts";
import { addGateway } from "./components/public-apis.ts";
import { startCompactionWorker } from "./components/start-compaction-worker.ts";
import { processStatus, processUi } from "./components/start-console.ts";
import { startDistributor } from "./components/start-distributor.ts";
import {
  startMcp,
  startMonitor,
  startRuler,
  startScraper,
  startSelfProfiler,
} from "./components/start-small-services.ts";
import { startQueryFrontend } from "./components/start-query-frontend.ts";
import {
  startMetastore,
  startQueryBackend,
  startSegmentWriter,
} from "./components/start-storage-components.ts";
import { ProcessContext } from "./process-context.ts";
import { schemas, type HearthSettings } from "./settings.ts";

/** The services and routes that one listener serves, and how it identifies tenants. */
type ListenerContent = Pick<ServerDeps, "services" | "routes" | "callers" | "operator" | "observer">;

export interface StartOptions {
  /** The flags that the operator has set. `planBudget` fits only the others to the memory limit. */
  readonly givenFlags: ReadonlySet<string>;
  /** Warnings from parsing the settings, which are logged first. */
  readonly warnings: readonly string[];
  /** The configuration for exporting trace spans, or undefined if tracing is disabled. */
  readonly tracing: TracingPlan | undefined;
  readonly maintenance: Pick<MaintenanceSocket, "started">;
  /**
   * Called just before the server binds its ports. If a temporary listener is holding one of the
   * ports, this callback can close that listener first.
   */
  readonly beforeListening?: () => Promise<void>;
}

/** An unrecoverable failure in one of the services that this process runs. */
interface ComponentFailure {
  readonly problem: string;
  readonly cause: unknown;
}

const DISK_POLL_MS = 1_000;

/**
 * Manages one run of the server, from startup to shutdown. It starts the components selected
 * by `-target`, connects them and opens the ports. On shutdown, it closes everything in reverse
 * order.
 *
 * Components always talk to each other through RPC clients. A call stays in memory if both
 * components run in this process, and goes over the network otherwise.
 */
export class HearthProcess implements AsyncDisposable {
  readonly #settings: HearthSettings;
  readonly #budget: Budget;
  readonly #options: StartOptions;
  readonly #logger: RootLogger;
  readonly #context: ProcessContext;
  /** Follows `#readiness`, which is replaced once the components have started. */
  readonly #currentReadiness: Pick<Readiness, "evaluate"> = {
    evaluate: (...options) => this.#readiness.evaluate(...options),
  };
  readonly #health = new ProcessHealth(this.#currentReadiness);
  readonly #failed = Promise.withResolvers<ComponentFailure>();
  readonly #fail = (problem: string, cause?: unknown): void => this.#failed.resolve({ problem, cause });
  #readiness = new Readiness([], systemClock);
  #publicServer: HearthServer | undefined;

  constructor(settings: HearthSettings, options: StartOptions) {
    const { givenFlags } = options;
    this.#budget = planBudget(withListenAddress(settings, givenFlags), givenFlags, readContainerLimits());
    scaleLimits(this.#budget.memoryBytes);
    this.#settings = this.#budget.settings;
    this.#options = options;
    this.#logger = createLogger(settings.logging, { clock: systemClock, sink: process.stderr });
    this.#context = new ProcessContext(this.#settings, this.#logger, this.#fail, settings);
    registerBuildInfo(this.#context.registry, thisBuild);
    this.#context.registry.collectProcessMetrics();
  }

  /**
   * Starts the services in dependency order and then opens the ports.
   *
   * @throws {DiskError} if a directory is currently unusable. The caller can try again later with a
   *   new `HearthProcess`.
   */
  async start(): Promise<void> {
    for (const warning of this.#options.warnings) this.#logger.warn(warning);
    requireKnownPeers(this.#settings);
    if (!this.#context.isSingleProcess) requireProtectedPorts(this.#context);
    const threads = this.#context.resources.use(new RunningThreads());
    this.#context.memory = startMemoryWatch(this.#budget, threads, this.#context);
    startThreadWatch(threads, this.#context);
    await this.#startTracing();
    await this.#context.openAuth();
    const status = processStatus(this.#context, this.#currentReadiness);
    this.#context.services.push(status.service);
    const limits = await this.#context.openLimits();
    const components = await this.#startComponents(limits, status, threads);
    const ui = await processUi(this.#context, limits);
    const checks = await withDependencyChecks(
      this.#context,
      components.flatMap((component) => component.checks ?? []),
    );
    this.#readiness = new Readiness(checks, this.#context.clock);
    await this.#options.beforeListening?.();
    const publicServer = await this.#listen(
      publicListener(this.#settings),
      this.#publicContent(components, ui.public),
    );
    this.#publicServer = publicServer;
    const host = this.#settings.server.httpListenAddress;
    await this.#context.resources.use(status).start({ host, port: publicServer.port });
    const adminServer =
      this.#settings.adminServer.mode === "disabled"
        ? undefined
        : await this.#listen(adminListener(this.#settings), this.#adminContent(components, ui.admin));
    const internalServer = this.#context.isSingleProcess
      ? undefined
      : await this.#listen(internalListener(this.#context), { services: this.#context.services, routes: [] });
    this.#enableMaintenance({ port: publicServer.port, adminPort: adminServer?.port });
    this.#health.start(this.#context.services.map(({ service }) => service.typeName));
    for (const component of components) component.onListening?.();
    // Node would hold the compiled code of a first start in memory until the process exits.
    flushCompileCache();
    // Collect the garbage from loading now, while there is no optimized code for V8 to discard.
    // Tests turn this off together with the query backend's warm-up, to start faster.
    if (this.#settings.queryBackend.warmUp) processMemory.collect();
    this.#logger.info("listening", {
      port: publicServer.port,
      ...(internalServer ? { internalPort: internalServer.port } : {}),
      ...(adminServer ? { adminPort: adminServer.port } : {}),
      target: this.#settings.process.target.join(","),
    });
    this.#logger.flush();
    process.stdout.write(
      startupMessage(this.#settings, {
        version: thisBuild.version,
        port: publicServer.port,
        adminPort: adminServer?.port,
      }),
    );
  }

  /**
   * Opens the public port and serves only `routes` on it. This is used as a stand-in while the full
   * server is unable to start.
   */
  async listenOnly(routes: Routes): Promise<void> {
    await this.#context.openAuth();
    await this.#listen(publicListener(this.#settings), {
      services: [],
      routes: [routes],
      callers: this.#settings.process,
    });
  }

  /**
   * Runs until `stop` is aborted or a service fails. If a service fails because of its disk, the
   * other services keep running while we wait for the disk to become writable again.
   *
   * @returns exit code 0 if `stop` was aborted, exit code 1 if a service failed, or `"restart"` if
   *   a failed disk has recovered.
   */
  async runUntil(stop: AbortSignal): Promise<number | "restart"> {
    const failure = await Promise.race([whenAborted(stop), this.#failed.promise]);
    const outage = failure && diskErrorOf(failure.cause, this.#settings.metastore.raftDir);
    if (outage) await this.#waitForDisk(outage, stop);
    this.#readiness.beginShutdown();
    this.#health.beginShutdown();
    if (outage && !stop.aborted) return "restart";
    if (failure && !outage) {
      this.#logger.error("stopping because a component failed", { problem: failure.problem });
      return 1;
    }
    this.#logger.info("stopping");
    const { shutdownDelayMs, shutdownDrainTimeoutMs } = this.#settings.process;
    await this.#context.clock.sleep(shutdownDelayMs);
    // Drain the public port only in a multi-process deployment. With a single process, clients have
    // no other instance to move to. The internal port never needs draining, because its callers
    // fail over to another process when the port is closed.
    if (!this.#context.isSingleProcess) await this.#publicServer?.drain(shutdownDrainTimeoutMs);
    return 0;
  }

  /**
   * Closes all {@link ProcessContext.resources} in the reverse order of opening: first the
   * listeners, then the services, and then the object store.
   */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.#context.resources.disposeAsync();
  }

  /**
   * Lets maintenance commands, such as `delete-profiles`, reach this run of the server until it is
   * closed.
   */
  #enableMaintenance({ port, adminPort }: { port: number; adminPort: number | undefined }): void {
    const context = this.#context;
    const { addresses, adminServer, server, httpTls } = this.#settings;
    const { maintenance } = this.#options;
    const url =
      adminPort === undefined
        ? `${localUrl(httpTls, server.httpListenAddress, port)}${server.pathPrefix}`
        : localUrl(httpTls, adminServer.httpListenAddress, adminPort);
    let metastore: Promise<Transport> | undefined;
    maintenance.started = {
      deletionUrl: context.runs("query-frontend") ? url : "",
      metastore: () => (metastore ??= context.transportTo("metastore", addresses.metastore)),
    };
    context.resources.defer(() => {
      maintenance.started = undefined;
    });
  }

  async #waitForDisk(outage: DiskError, stop: AbortSignal): Promise<void> {
    this.#logger.error("disk failed; restarting once it works again", { problem: outage.report });
    while (!stop.aborted && !(await this.#isReady("own"))) {
      await this.#context.clock.sleep(DISK_POLL_MS, stop).catch(() => undefined);
    }
  }

  async #isReady(scope: ReadinessScope): Promise<boolean> {
    return (await this.#readiness.evaluate(scope)).every(({ ready }) => ready);
  }

  /**
   * Starts tracing, if it is enabled. Tracing has to shut down last so that it can export the spans
   * created during shutdown. Because resources are closed in reverse order, we start it first.
   */
  async #startTracing(): Promise<void> {
    const { tracing } = this.#options;
    if (tracing === undefined) return;
    this.#context.resources.use(
      await startTracing(tracing, {
        logger: this.#logger.child("tracing"),
        serviceName: `pyroscope-${this.#settings.process.target.join(",")}`,
        serviceVersion: thisBuild.version,
        agentFor: outboundAgent,
      }),
    );
  }

  async #startComponents(
    limits: RuntimeLimits,
    status: ProcessStatus,
    threads: RunningThreads,
  ): Promise<Component[]> {
    const context = this.#context;
    const components: Component[] = [];
    if (context.runs("metastore")) {
      const retentionMsOf = (tenant: string): number => limits.limitsFor(tenant).retentionPeriodMs;
      const downsamplingAgesMsOf = (tenant: string): Record<string, number> => {
        const { compactionDownsample5mAfterMs, compactionDownsample1hAfterMs } = limits.limitsFor(tenant);
        return { "5m": compactionDownsample5mAfterMs, "1h": compactionDownsample1hAfterMs };
      };
      const placement = new AdaptivePlacement(this.#settings.distributor.placementIntervalMs, (tenant) =>
        adaptationLimitsOf(limits.limitsFor(tenant)),
      );
      const deps = {
        retentionMsOf,
        retentionBytesOf: (tenant: string) => limits.limitsFor(tenant).retentionSizeBytes,
        downsamplingAgesMsOf,
        overriddenTenants: () => limits.overriddenTenants(),
        placement,
        blockReaders: () => status.senders(),
      };
      components.push(await startMetastore(context, deps, this.#fail));
    }
    const writer = context.runs("segment-writer") ? await startSegmentWriter(context) : undefined;
    const backend = context.runs("query-backend") ? await startQueryBackend(context) : undefined;
    if (context.runs("compaction-worker"))
      components.push(
        await startCompactionWorker(context, limits, { queryThreads: backend?.threads, onFatal: this.#fail }),
      );
    if (context.runs("distributor") || context.runs("query-frontend")) await context.followDeletions();
    if (context.runs("distributor")) components.push(await startDistributor(context, limits, writer));
    if (context.runs("query-frontend"))
      components.push(...(await startQueryFrontend(context, limits, backend)));
    addGateway(context, components);
    if (context.runs("query-frontend"))
      components.push(await startMcp(context), await startRuler(context, limits));
    if (context.runs("scraper")) components.push(await startScraper(context));
    if (context.runs("monitor")) components.push(await startMonitor(context));
    components.push(await startSelfProfiler(context, threads));
    return components;
  }

  /**
   * Returns the services and routes to serve on the public port. They include the operator services
   * and pages, unless `-admin-server.mode` is `exclusive`.
   */
  #publicContent(components: readonly Component[], ui: Routes): ListenerContent {
    const { mode, httpListenPort } = this.#settings.adminServer;
    const isAdminExclusive = mode === "exclusive";
    const operator = operatorFunctions(components, accessOnClientPort(this.#settings.adminServer));
    return {
      services: [
        ...components.flatMap((component) => component.publicServices ?? []),
        ...(isAdminExclusive ? movedServices(operator.services, httpListenPort) : []),
        ...clientFeatures({ hasRuler: this.#settings.ruler.enabled }),
      ],
      routes: [
        ui,
        ...components.flatMap((component) => component.routes ?? []),
        this.#operations({ probesOnly: isAdminExclusive }),
      ],
      operator: isAdminExclusive ? operatorFunctions([], operator.access) : operator,
      observer: components.find((component) => component.observer)?.observer,
      callers: this.#settings.process,
    };
  }

  #adminContent(components: readonly Component[], ui: Routes): ListenerContent {
    return {
      services: [],
      routes: [ui, this.#operations({ probesOnly: false })],
      operator: operatorFunctions(components, accessOnAdminPort(this.#settings.adminServer)),
      callers: this.#settings.process,
    };
  }

  async #listen(listener: Listener, content: ListenerContent): Promise<HearthServer> {
    const { isInternal } = listener;
    const settings = isInternal ? listener : { ...listener, tls: this.#context.httpTls };
    const server = createServer(settings, {
      clock: this.#context.clock,
      logger: this.#logger.child("server"),
      metrics: this.#context.requestMetrics,
      health: isInternal ? this.#health.internal : this.#health.external,
      connections: this.#context.connections,
      ...content,
      ...(isInternal ? { internalToken: this.#context.internalToken } : { auth: this.#context.auth }),
      observer: isInternal ? undefined : loggingOutages(content.observer, this.#context),
    });
    this.#context.resources.use(server);
    try {
      await server.listen();
    } catch (error) {
      throw listenProblem(error, listener);
    }
    return server;
  }

  #operations({ probesOnly }: { readonly probesOnly: boolean }): Routes {
    const settings = this.#settings;
    return operationsRoutes({
      readiness: this.#currentReadiness,
      registry: this.#context.registry,
      buildInfo: thisBuild,
      probesOnly,
      config: {
        current: () => renderSettings(schemas, settings, "current"),
        diff: () => renderSettings(schemas, this.#context.loadedSettings, "diff"),
        defaults: () => renderSettings(schemas, settings, "default"),
      },
    });
  }
}

function operatorFunctions(components: readonly Component[], access: OperatorAccess): OperatorFunctions {
  return {
    services: components.flatMap((component) => component.operatorServices ?? []),
    routes: components.flatMap((component) => component.operatorRoutes ?? []),
    access,
  };
}

function whenAborted(signal: AbortSignal): Promise<undefined> {
  return new Promise((resolve) => {
    if (signal.aborted) resolve(undefined);
    signal.addEventListener("abort", () => resolve(undefined), { once: true });
  });
}
