import { thisBuild } from "@hearth/config";
import { mcpRoutes } from "@hearth/mcp";
import type { ProcessContext } from "../process-context.ts";
import { internalComponent, type Component } from "./component.ts";
import { connectSmallService } from "./public-apis.ts";

export async function startMcp(context: ProcessContext): Promise<Component> {
  const { alerts, process, server } = context.settings;
  const { deps } = await connectSmallService(context, { name: "mcp", calls: ["query-frontend"] });
  const settings = { ...process, externalUrl: alerts.externalUrl, baseUrl: server.baseUrl };
  return { ...internalComponent(), routes: [mcpRoutes(settings, { ...deps, version: thisBuild.version })] };
}
