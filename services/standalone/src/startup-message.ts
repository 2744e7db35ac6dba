import { isIPv6 } from "node:net";
import { bucketLocation } from "@hearth/object-store";
import type { HearthSettings } from "./settings.ts";

/**
 * Returns the message printed at startup, which tells the user the server's address, where its data
 * is stored, and what to do next.
 */
export function startupMessage(
  {
    server,
    storage,
    metastore,
    adminServer,
    process: own,
  }: Pick<HearthSettings, "server" | "storage" | "metastore" | "adminServer" | "process">,
  { version, port, adminPort }: { version: string; port: number; adminPort: number | undefined },
): string {
  const address = `http://${hostOf(server.httpListenAddress)}:${port}${server.pathPrefix}`;
  if (!own.target.includes("all"))
    return `Hearth ${version}, ${own.target.join(", ")}: listens on ${address}\n`;
  const tenant = own.multitenancyEnabled ? " -H 'X-Scope-OrgID: my-tenant'" : "";
  return [
    `Hearth ${version} listens on ${address}`,
    `  data   profiles in ${storage.backend === "filesystem" ? storage.filesystemDir : bucketLocation(storage)}, index in ${metastore.raftDir}`,
    `  send   curl${tenant} --data-binary @cpu.pb.gz '${address}/ingest?name=my-service&format=pprof'`,
    `  view   ${address}/ in a browser, or in Grafana as a data source of type Grafana Pyroscope`,
    ...(adminPort === undefined
      ? []
      : [`  admin  http://${hostOf(adminServer.httpListenAddress)}:${adminPort}/`]),
    "  help   npm start -- -help",
    "  stop   Ctrl-C",
    "",
  ].join("\n");
}

const ALL_ADDRESSES: ReadonlySet<string> = new Set(["", "0.0.0.0", "::", "[::]"]);

/** Returns the host to put in a URL in order to reach `listenAddress` from this machine. */
function hostOf(listenAddress: string): string {
  if (ALL_ADDRESSES.has(listenAddress)) return "localhost";
  return isIPv6(listenAddress) ? `[${listenAddress}]` : listenAddress;
}
