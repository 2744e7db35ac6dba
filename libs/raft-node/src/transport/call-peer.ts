import type { DescService } from "@bufbuild/protobuf";
import { createClient, type Client } from "@connectrpc/connect";
import { undiciTransport, type CallToken, type ClientTls } from "@hearth/rpc";

const TIMEOUT_MS = 2_000;
const MAX_RESPONSE_BYTES = 64 * 1024;

/** Says how a node proves to its peers that it belongs to the installation. */
export interface PeerCredentials {
  readonly tls: ClientTls | undefined;
  readonly token?: CallToken | undefined;
}

export interface PeerAddress extends PeerCredentials {
  /** The peer's Raft address, as `host:port`. */
  readonly name: string;
}

/**
 * Makes a request to another node. Every call opens a new connection, so use this only for
 * infrequent requests.
 */
export async function callPeer<S extends DescService, T>(
  service: S,
  { name, tls, token }: PeerAddress,
  call: (client: Client<S>) => Promise<T>,
): Promise<T> {
  await using transport = undiciTransport({
    origin: `${tls ? "https" : "http"}://${name}`,
    maxConnections: 1,
    connectTimeoutMs: TIMEOUT_MS,
    defaultTimeoutMs: TIMEOUT_MS,
    readMaxBytes: MAX_RESPONSE_BYTES,
    token,
    ...(tls && { tls }),
  });
  return await call(createClient(service, transport));
}
