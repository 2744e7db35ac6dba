import { isIPv6 } from "node:net";
import { commandLine, programName, shellWord } from "@hearth/config";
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
    auth,
    httpTls,
    process: own,
  }: Pick<
    HearthSettings,
    "server" | "storage" | "metastore" | "adminServer" | "auth" | "httpTls" | "process"
  >,
  { version, port, adminPort }: { version: string; port: number; adminPort: number | undefined },
): string {
  const address = `${localUrl(httpTls, server.httpListenAddress, port)}${server.pathPrefix}`;
  if (!own.target.includes("all"))
    return `Hearth ${version}, ${own.target.join(", ")}: listens on ${address}\n`;
  const tenant = own.multitenancyEnabled ? " -H 'X-Scope-OrgID: my-tenant'" : "";
  const hasAuth = auth.file !== "";
  // A token with one tenant needs no tenant header.
  const headers = hasAuth ? ' -H "Authorization: Bearer $HEARTH_TOKEN"' : tenant;
  const rights = `${own.multitenancyEnabled ? "--tenants my-tenant " : ""}--roles write,read`;
  return [
    `Hearth ${version} listens on ${address}`,
    `  data   profiles in ${storage.backend === "filesystem" ? storage.filesystemDir : bucketLocation(storage)}, index in ${metastore.raftDir}`,
    ...(hasAuth
      ? [`  token  ${commandLine("token new", "my-name", rights, "--file", shellWord(auth.file))}`]
      : []),
    `  send   curl${headers} --data-binary @cpu.pb.gz '${address}/ingest?name=my-service&format=pprof'`,
    `  view   ${address}/ in a browser, or in Grafana as a data source of type Grafana Pyroscope`,
    ...(adminPort === undefined
      ? []
      : [`  admin  ${localUrl(httpTls, adminServer.httpListenAddress, adminPort)}/`]),
    `  help   ${programName()} serve --help`,
    "  stop   Ctrl-C",
    "",
  ].join("\n");
}

const ALL_ADDRESSES: ReadonlySet<string> = new Set(["", "0.0.0.0", "::", "[::]"]);

/** Returns the URL at which this machine reaches a listener. */
export function localUrl(tls: { readonly certPath: string }, listenAddress: string, port: number): string {
  const scheme = tls.certPath === "" ? "http" : "https";
  if (ALL_ADDRESSES.has(listenAddress)) return `${scheme}://localhost:${port}`;
  return `${scheme}://${isIPv6(listenAddress) ? `[${listenAddress}]` : listenAddress}:${port}`;
}
