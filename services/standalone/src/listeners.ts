/** Translates the settings of the server into those of its three ports. */
import {
  defaultLimits,
  readInternalTls,
  serverTls,
  type ListenerSettings,
  type ListenPlace,
} from "@hearth/server";
import type { ProcessContext } from "./process-context.ts";
import type { HearthSettings } from "./settings.ts";

export interface Listener extends ListenerSettings, Pick<ListenPlace, "addressFlag" | "portFlag"> {
  readonly isInternal: boolean;
}

export function publicListener({ server, distributor, queryFrontend, limits }: HearthSettings): Listener {
  return {
    isInternal: false,
    host: server.httpListenAddress,
    addressFlag: "-server.http-listen-address",
    port: server.httpListenPort,
    portFlag: "-server.http-listen-port",
    pathPrefix: server.pathPrefix,
    trustedHosts: server.trustedHosts,
    limits: {
      ...defaultLimits,
      requestTimeoutMs: server.httpReadTimeoutMs || defaultLimits.requestTimeoutMs,
      idleTimeoutMs: server.httpIdleTimeoutMs,
      maxConcurrentStreams: server.maxConcurrentStreams,
    },
    readMaxBytes: limits.ingestionBodyLimitMb * 2 ** 20 || server.maxReceivedMessageBytes,
    maxRequestMemoryBytes: server.maxRequestMemoryBytes,
    maxResponseMemoryBytes: server.maxResponseMemoryBytes,
    maxResponseBytes: queryFrontend.maxResponseBytes,
    maxMessageFields: server.maxMessageFields,
    maxCallMs:
      Math.max(server.httpWriteTimeoutMs, distributor.pushTimeoutMs, queryFrontend.queryTimeoutMs) * 2,
    gracefulShutdownTimeoutMs: server.gracefulShutdownTimeoutMs,
  };
}

export function adminListener(settings: HearthSettings): Listener {
  return {
    ...publicListener(settings),
    host: settings.adminServer.httpListenAddress,
    addressFlag: "-admin-server.http-listen-address",
    port: settings.adminServer.httpListenPort,
    portFlag: "-admin-server.http-listen-port",
    pathPrefix: "",
  };
}

export async function internalListener(
  context: Pick<ProcessContext, "settings" | "logger" | "tlsMetrics" | "metastoreHasPeers">,
): Promise<Listener> {
  const { server, internalTls, metastore } = context.settings;
  const tls = await readInternalTls(internalTls);
  if (tls) context.tlsMetrics.noteInUse("grpc", tls.cert);
  if (tls && context.metastoreHasPeers && metastore.tlsCaPath === "") {
    context.logger.warn(
      "the metastore's Raft port accepts all calls without a certificate; set -metastore.raft.tls-ca-path, -tls-cert-path and -tls-key-path too",
    );
  }
  return {
    ...publicListener(context.settings),
    ...(tls && { tls: serverTls(tls) }),
    isInternal: true,
    port: server.grpcListenPort,
    portFlag: "-server.grpc-listen-port",
    pathPrefix: "",
    readMaxBytes: server.maxReceivedMessageBytes,
  };
}
