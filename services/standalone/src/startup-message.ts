import { isIPv6 } from "node:net";
import { programName } from "@hearth/config";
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
  const address = `${localUrl(server.httpListenAddress, port)}${server.pathPrefix}`;
  if (!own.target.includes("all"))
    return `Hearth ${version}, ${own.target.join(", ")}: listens on ${address}\n`;
  const tenant = own.multitenancyEnabled ? " -H 'X-Scope-OrgID: my-tenant'" : "";
  return [
    `Hearth ${version} listens on ${address}`,
    `  data   profiles in ${storage.backend === "filesystem" ? storage.filesystemDir : bucketLocation(storage)}, index in ${metastore.raftDir}`,
    `  send   curl${tenant} --data-binary @cpu.pb.gz '${address}/ingest?name=my-service&format=pprof'`,
    `  view   ${address}/ in a browser, or in Grafana as a data source of type Grafana Pyroscope`,
    ...(adminPort === undefined ? [] : [`  admin  ${localUrl(adminServer.httpListenAddress, adminPort)}/`]),
    `  help   ${programName()} -help`,
    "  stop   Ctrl-C",
    "",
  ].join("\n");
}

const ALL_ADDRESSES: ReadonlySet<string> = new Set(["", "0.0.0.0", "::", "[::]"]);

/** Returns the URL at which this machine reaches a listener. */
export function localUrl(listenAddress: string, port: number): string {
  if (ALL_ADDRESSES.has(listenAddress)) return `http://localhost:${port}`;
  return `http://${isIPv6(listenAddress) ? `[${listenAddress}]` : listenAddress}:${port}`;
}
