import { MonitorService } from "@hearth/monitor";
import type { ProcessContext } from "../process-context.ts";
import { internalPart, type Part } from "./part.ts";
import { connectSmallService } from "./public-apis.ts";

export async function startMonitor(context: ProcessContext): Promise<Part> {
  const { deps, checks } = await connectSmallService(context, { name: "monitor", calls: ["query-frontend"] });
  context.resources.use(new MonitorService(context.settings.queryFrontend, deps)).start();
  return internalPart(checks);
}
