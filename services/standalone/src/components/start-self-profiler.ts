import { hostname } from "node:os";
import { thisBuild } from "@hearth/config";
import { SelfProfilerService } from "@hearth/self-profiler";
import { Caller, DEFAULT_TENANT } from "@hearth/tenancy";
import type { RunningThreads } from "@hearth/worker-pool";
import type { ProcessContext } from "../process-context.ts";
import { internalComponent, type Component } from "./component.ts";
import { connectPublicApis } from "./public-apis.ts";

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
    ...internalComponent(),
    operatorRoutes: server.registerInstrumentation ? [profiler.routes] : [],
    onListening: () =>
      apis && profiler.startPushing({ transport: apis.publicApi(Caller.forTenants([tenant])), labels }),
  };
}
