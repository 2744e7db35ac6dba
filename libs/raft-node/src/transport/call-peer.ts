import type { DescService } from "@bufbuild/protobuf";
import { createClient, type Client } from "@connectrpc/connect";
import { undiciTransport, type ClientTls } from "@hearth/rpc";

const TIMEOUT_MS = 2_000;
const MAX_RESPONSE_BYTES = 64 * 1024;

export interface PeerAddress {
  /** The peer's Raft address, as `host:port`. */
  readonly name: string;
  readonly tls: ClientTls | undefined;
}

/**
 * Makes a request to another node. Every call opens a new connection, so use this only for
 * infrequent requests.
 */
export async function callPeer<S extends DescService, T>(
  service: S,
  { name, tls }: PeerAddress,
  call: (client: Client<S>) => Promise<T>,
): Promise<T> {
  await using transport = undiciTransport({
    origin: `${tls ? "https" : "http"}://${name}`,
    maxConnections: 1,
    connectTimeoutMs: TIMEOUT_MS,
    defaultTimeoutMs: TIMEOUT_MS,
    readMaxBytes: MAX_RESPONSE_BYTES,
    ...(tls && { tls }),
  });
  return await call(createClient(service, transport));
}
