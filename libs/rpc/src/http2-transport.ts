import type { ClientHttp2Stream } from "node:http2";
import { connect as connectSocket, isIP, type Socket } from "node:net";
import { connect as connectTls } from "node:tls";

import { Code, ConnectError, type Interceptor } from "@connectrpc/connect";
import { createConnectTransport, Http2SessionManager } from "@connectrpc/connect-node";

import { tokenHeader, tokenRejection } from "./call-token.ts";
import { binaryOptions } from "./codec.ts";
import { toConnectError } from "./error-mapping.ts";
import { type ClosableTransport, tlsOptions, type UndiciTransportSettings } from "./undici-transport.ts";

/** Set `tls` exactly if `origin` has the scheme `https`. */
export type Http2TransportSettings = Pick<
  UndiciTransportSettings,
  "origin" | "connectTimeoutMs" | "readMaxBytes" | "tls" | "token"
>;

/**
 * Creates a transport that makes binary, uncompressed Connect calls over one HTTP/2 connection. It
 * is meant for long-lived streams: sending a message on a stream costs less than half as much as
 * making a small unary call. Failed calls reject with a `ConnectError`, which `fromConnectError`
 * converts to a `DomainError`. Disposing the transport aborts any pending calls.
 */
export function http2Transport(settings: Http2TransportSettings): ClosableTransport {
  const session = new QuietSessionManager(settings.origin, undefined, {
    createConnection: (authority) => openSocket(authority, settings),
  });
  const transport = createConnectTransport({
    httpVersion: "2",
    baseUrl: settings.origin,
    sessionManager: session,
    useBinaryFormat: true,
    binaryOptions,
    acceptCompression: [],
    readMaxBytes: settings.readMaxBytes,
    interceptors: [sendToken(settings)],
  });
  return {
    unary: (...call) => transport.unary(...call),
    stream: (...call) => transport.stream(...call),
    [Symbol.asyncDispose]: () => {
      session.abort(new ConnectError("the connection was closed", Code.Canceled));
      return Promise.resolve();
    },
  };
}

/**
 * Ignores errors of the HTTP/2 session. Connect stops listening to a session as soon as it closes.
 * If the peer doesn't speak HTTP/2, the session reports its error only after that, which would end
 * the process. The calls fail anyway.
 */
class QuietSessionManager extends Http2SessionManager {
  override async request(...request: Parameters<Http2SessionManager["request"]>): Promise<ClientHttp2Stream> {
    const stream = await super.request(...request);
    stream.session?.off("error", ignore).on("error", ignore);
    return stream;
  }
}

function ignore(): void {}

function sendToken(settings: Http2TransportSettings): Interceptor {
  return (next) => async (request) => {
    for (const [name, value] of Object.entries(tokenHeader(settings.token))) request.header.set(name, value);
    try {
      return await next(request);
    } catch (error) {
      const rejection = error instanceof ConnectError && tokenRejection(error.metadata, settings);
      throw rejection ? toConnectError(rejection) : error;
    }
  };
}

function openSocket({ hostname, port }: URL, { connectTimeoutMs, tls }: Http2TransportSettings): Socket {
  // Strip the brackets that enclose an IPv6 address in a URL.
  const host = hostname.replace(/^\[|\]$/gu, "");
  // `port` is an empty string if the URL uses the scheme's default port.
  const to = { host, port: Number(port || (tls ? 443 : 80)), noDelay: true };
  // SNI allows host names only, not IP addresses.
  const name = isIP(host) === 0 ? { servername: host } : {};
  const socket = tls
    ? connectTls({ ...to, ...name, ...tlsOptions(tls), ALPNProtocols: ["h2"] })
    : connectSocket(to);
  socket.setTimeout(connectTimeoutMs, () => {
    socket.destroy(new Error(`timed out connecting: timeout_ms=${connectTimeoutMs}`));
  });
  return socket.once(tls ? "secureConnect" : "connect", () => socket.setTimeout(0));
}
