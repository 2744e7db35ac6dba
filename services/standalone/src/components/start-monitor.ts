import { httpClientOptions } from "@hearth/config";
import { MonitorService } from "@hearth/findings-service";
import { HttpClient } from "@hearth/rpc/outbound";
import type { ProcessContext } from "../process-context.ts";
import { internalComponent, type Component } from "./component.ts";
import { connectSmallService } from "./public-apis.ts";

export async function startMonitor(context: ProcessContext): Promise<Component> {
  const { queryFrontend, findings, alerts } = context.settings;
  const client = context.resources.use(
    new HttpClient(await httpClientOptions("alerts", alerts), context.clock),
  );
  const { deps, checks } = await connectSmallService(context, { name: "monitor", calls: ["query-frontend"] });
  const settings = { ...findings, queryTimeoutMs: queryFrontend.queryTimeoutMs, alerts };
  context.resources.use(new MonitorService(settings, { ...deps, client })).start();
  return internalComponent(checks);
}
