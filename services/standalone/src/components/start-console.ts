import { changedSettings } from "@hearth/config";
import {
  ConsoleService,
  metastorePages,
  openSignIn,
  ProcessStatus,
  uiRoutes,
  type ConsoleDeps,
} from "@hearth/console";
import { arrivalsService } from "@hearth/distributor";
import type { LimitsSource } from "@hearth/limits";
import { BackendFormats } from "@hearth/query-frontend";
import type { Readiness, Routes } from "@hearth/server";
import type { ProcessContext } from "../process-context.ts";
import { schemas } from "../settings.ts";
import {
  discoverBackends,
  discoverDistributors,
  discoverMetastores,
  discoverProcesses,
  discoverScrapers,
  runsComponent,
} from "./discovery.ts";
import type { Component } from "./component.ts";

/** Starts the console: the status APIs and operator pages that run next to the query frontend. */
export async function startConsole(
  context: ProcessContext,
  deps: Pick<ConsoleDeps, "limits" | "corruptBlocks">,
): Promise<Component> {
  const { clock, tenantDeletions } = context;
  const distributors = await discoverDistributors(context);
  const service = new ConsoleService({
    ...deps,
    clock,
    discovery: await discoverProcesses(context),
    scrapers: await discoverScrapers(context),
    changedSettings: () => changedSettings(schemas, context.loadedSettings),
  });
  const arrivals = arrivalsService({ clock, distributors, closing: service.closing }, tenantDeletions);
  return {
    publicServices: [arrivals, ...service.services],
    routes: [(app) => service.registerRoutes(app)],
    operatorServices: service.operatorServices,
    operatorRoutes: [
      (app) => service.registerOperatorRoutes(app),
      // If this process runs a metastore, `startMetastore` has already added these pages.
      ...(context.runs("metastore") ? [] : await openMetastorePages(context)),
    ],
  };
}

/** Returns the pages about the metastore. If this process runs a metastore, start that first. */
export async function openMetastorePages(context: ProcessContext): Promise<readonly Routes[]> {
  const leader = await context.transportTo("metastore", context.settings.addresses.metastore);
  return metastorePages({ nodes: await discoverMetastores(context), leader, clock: context.clock });
}

/** Creates what every process needs in order to appear on the page /status. */
export function processStatus(
  context: ProcessContext,
  readiness: Pick<Readiness, "evaluate">,
): ProcessStatus {
  const callsBackends = runsComponent(context, "query-frontend") && !runsComponent(context, "query-backend");
  return new ProcessStatus({
    ...context.shared,
    readiness,
    rejectedSenders: () => context.auth?.rejectedPushes.list() ?? [],
    indexProblem: () => context.metastore?.indexProblem(),
    runs: (component) => runsComponent(context, component),
    isSingleProcess: context.isSingleProcess,
    openMetastores: () => discoverMetastores(context),
    openBackends: async () =>
      callsBackends ? new BackendFormats(await discoverBackends(context)) : undefined,
    logger: context.logger,
  });
}

/** Returns the UI's routes. Every process has some, because operator pages need its assets. */
export async function processUi(
  context: ProcessContext,
  limits: LimitsSource,
): Promise<Record<"public" | "admin", Routes>> {
  const { adminServer, auth, oidc, process, server } = context.settings;
  return uiRoutes({
    signIn: await openSignIn(oidc, {
      ...context.shared,
      auth: context.auth,
      lacksSharedSecret: !context.isSingleProcess && auth.secretFile === "",
      logger: context.logger,
    }),
    limits,
    multitenancyEnabled: process.multitenancyEnabled,
    baseUrl: server.baseUrl,
    hasViews: context.runs("query-frontend"),
    isAdminExclusive: adminServer.mode === "exclusive",
  });
}
