import { httpClientOptions } from "@hearth/config";
import { MonitorService } from "@hearth/monitor";
import { HttpClient } from "@hearth/rpc/outbound";
import type { ProcessContext } from "../process-context.ts";
import { internalPart, type Part } from "./part.ts";
import { connectSmallService } from "./public-apis.ts";

export async function startMonitor(context: ProcessContext): Promise<Part> {
  const { queryFrontend, alerts } = context.settings;
  const client = context.resources.use(
    new HttpClient(await httpClientOptions("alerts", alerts), context.clock),
  );
  const { deps, checks } = await connectSmallService(context, { name: "monitor", calls: ["query-frontend"] });
  context.resources.use(new MonitorService({ ...queryFrontend, alerts }, { ...deps, client })).start();
  return internalPart(checks);
}
