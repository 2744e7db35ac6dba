/** Starts the services that use the public APIs as a client would, through `public-apis.ts`. */
import { hostname } from "node:os";
import { httpClientOptions, thisBuild } from "@hearth/config";
import { mcpRoutes } from "@hearth/mcp";
import { MonitorService } from "@hearth/findings-service";
import { HttpClient } from "@hearth/rpc/outbound";
import type { LimitsSource } from "@hearth/limits";
import { rulerApi } from "@hearth/ruler";
import { Caller, DEFAULT_TENANT } from "@hearth/tenancy";
import { FailedPreconditionError } from "@hearth/errors";
import { isScraping } from "@hearth/scraper/config";
import { SelfProfilerService } from "@hearth/self-profiler";
import type { RunningThreads } from "@hearth/worker-pool";

import type { ProcessContext } from "../process-context.ts";
import type { Component } from "./component.ts";
import { connectPublicApis, connectSmallService } from "./public-apis.ts";

/** Starts the Model Context Protocol server, through which coding assistants query profiles. */
export async function startMcp(context: ProcessContext): Promise<Component> {
  const { alerts, process, server } = context.settings;
  const { deps } = await connectSmallService(context, { name: "mcp", calls: ["query-frontend"] });
  const settings = { ...process, externalUrl: alerts.externalUrl, baseUrl: server.baseUrl };
  return { routes: [mcpRoutes(settings, { ...deps, version: thisBuild.version })] };
}

/** Starts the monitor, which checks for regressions in the background and sends alerts. */
export async function startMonitor(context: ProcessContext): Promise<Component> {
  const { queryFrontend, findings, alerts, process } = context.settings;
  const client = context.resources.use(
    new HttpClient(await httpClientOptions("alerts", alerts), context.clock),
  );
  const { deps, checks } = await connectSmallService(context, { name: "monitor", calls: ["query-frontend"] });
  const settings = {
    ...findings,
    queryTimeoutMs: queryFrontend.queryTimeoutMs,
    alerts: { ...alerts, multitenancyEnabled: process.multitenancyEnabled },
  };
  context.resources.use(new MonitorService(settings, { ...deps, client })).start();
  return { checks };
}

/** Serves the ruler's API, and evaluates recording rules if that is enabled. */
export async function startRuler(context: ProcessContext, limits: LimitsSource): Promise<Component> {
  const { ruler, process, queryFrontend } = context.settings;
  const deps = {
    ...(await connectSmallService(context, { name: "ruler", calls: ["query-frontend"] })).deps,
    limitsFor: (tenant: string) => limits.limitsFor(tenant),
    staticRulesOf: (tenant: string) => limits.limitsFor(tenant).recordingRules,
  };
  const { service, routes } = rulerApi(ruler, deps);
  const component = { publicServices: [service], routes: [routes] };
  if (!ruler.enabled) {
    if (ruler.remoteWriteUrl !== "")
      deps.logger.warn("-ruler.remote-write-url has no effect without -ruler.enabled");
    return component;
  }
  if (process.multitenancyEnabled && ruler.remoteWriteUrl !== "" && ruler.tenantLabel === "")
    deps.logger.info(
      "only a header names the tenant of recorded samples; if the receiver ignores it, set -ruler.tenant-label",
    );
  const { RuleScheduler } = await import("@hearth/ruler/scheduler");
  const options = await httpClientOptions("ruler", ruler);
  const client = context.resources.use(new HttpClient(options, context.clock));
  const scheduler = new RuleScheduler(
    { ...ruler, queryTimeoutMs: queryFrontend.queryTimeoutMs, givenHeaders: Object.keys(options.headers) },
    { ...deps, client, isServed: (tenant) => process.multitenancyEnabled || tenant === DEFAULT_TENANT },
  );
  context.resources.use(scheduler);
  return { ...component, onListening: () => scheduler.start() };
}

/** Starts the scraper. Its code is loaded only if there is something to scrape. */
export async function startScraper(context: ProcessContext): Promise<Component> {
  const { scrape, process, addresses } = context.settings;
  if (!isScraping(scrape)) {
    if (!process.target.includes("scraper")) return {};
    throw new FailedPreconditionError("-target=scraper needs -scrape.targets or -scrape.config-file");
  }
  const { openScraper } = await import("@hearth/scraper/service");
  const { publicApi, checks } = await connectPublicApis(context, { name: "scraper", calls: ["distributor"] });
  const pool = addresses.scraper === "" ? undefined : await context.openPool(addresses.scraper);
  const scraper = await openScraper(
    { ...scrape, multitenancyEnabled: process.multitenancyEnabled },
    {
      ...context.shared,
      threads: context.ingestThreads(),
      publicApi,
      peers: pool && (() => pool.members),
      logger: context.logger.child("scraper"),
    },
  );
  context.resources.use(scraper);
  context.services.push(scraper.service);
  return { checks, onListening: () => scraper.start() };
}

/** Starts the component that profiles the process. Readiness does not depend on its pushes. */
export async function startSelfProfiler(
  context: ProcessContext,
  threads: RunningThreads,
): Promise<Component> {
  const { selfProfiling, process, server } = context.settings;
  const apis =
    selfProfiling.enabled && !selfProfiling.disablePush
      ? await connectPublicApis(context, { name: "self-profiler", calls: ["distributor"] })
      : undefined;
  const logger = context.logger.child("self-profiler");
  const profiler = context.resources.use(new SelfProfilerService({ ...context.shared, threads, logger }));
  const tenant = (process.multitenancyEnabled && selfProfiling.tenantId) || DEFAULT_TENANT;
  const labels = {
    service_name: "hearth",
    version: thisBuild.version,
    service_git_ref: thisBuild.revision,
    target: process.target.join(","),
    hostname: hostname(),
  };
  return {
    operatorRoutes: server.registerInstrumentation ? [profiler.routes] : [],
    onListening: () =>
      apis && profiler.startPushing({ transport: apis.publicApi(Caller.forTenants([tenant])), labels }),
  };
}
