import { httpClientOptions } from "@hearth/config";
import type { LimitsSource } from "@hearth/limits";
import { HttpClient } from "@hearth/rpc/outbound";
import { rulerApi } from "@hearth/ruler";
import { DEFAULT_TENANT } from "@hearth/tenancy";
import type { ProcessContext } from "../process-context.ts";
import { internalComponent, type Component } from "./component.ts";
import { connectSmallService } from "./public-apis.ts";

/** Serves the ruler's API, and evaluates recording rules if that is enabled. */
export async function startRuler(context: ProcessContext, limits: LimitsSource): Promise<Component> {
  const { ruler, process, queryFrontend } = context.settings;
  const deps = {
    ...(await connectSmallService(context, { name: "ruler", calls: ["query-frontend"] })).deps,
    limitsFor: (tenant: string) => limits.limitsFor(tenant),
    staticRulesOf: (tenant: string) => limits.limitsFor(tenant).recordingRules,
  };
  const { service, routes } = rulerApi(ruler, deps);
  const component = { ...internalComponent(), publicServices: [service], routes: [routes] };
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
