/*
 * Opens the connections to servers that are not part of Hearth. They all choose their proxy with
 * `proxyFor`, and none follows a redirect, so credentials reach only the server that was named. A
 * request ignores its signal while it is connecting, so that phase has its own time limit.
 */
import { Agent as PlainAgent } from "node:http";
import { Agent as TlsAgent, type AgentOptions } from "node:https";
import { Agent, errors, Pool, ProxyAgent, type buildConnector, type Dispatcher } from "undici";

import { boundFraming } from "./framing.ts";
import { proxyFor } from "./proxy.ts";

export type OutboundPool = Dispatcher;
type PoolOptions = Pool.Options & { readonly connect?: buildConnector.BuildOptions };
type Tunnel = { readonly connect: buildConnector.connector };

const CONNECT_MS = 10_000;

/** Creates a pool of connections. Its limits and TLS options also apply behind a proxy. */
export function outboundPool(options: PoolOptions = {}): OutboundPool {
  const timeout = options.connect?.timeout ?? CONNECT_MS;
  const factory = (origin: string | URL): Dispatcher => {
    const uri = proxyFor(new URL(origin));
    if (uri === undefined) return new Pool(origin, options);
    return new ProxyAgent({
      uri,
      // Most proxies open tunnels only to port 443, so they are asked to forward plain HTTP.
      proxyTunnel: false,
      proxyTls: { timeout },
      requestTls: options.connect ?? {},
      factory: (server, own) => new Pool(server, { ...options, connect: failingOnHangUp(own as Tunnel) }),
      clientFactory: (proxy, own) => new Pool(proxy, { ...own, headersTimeout: timeout }),
    });
  };
  return new Agent({ factory }).compose(boundFraming);
}

/** Creates a `fetch` with its own pool, whose idle connections close by themselves. */
export function outboundFetch(
  options?: PoolOptions,
): (url: string | URL, init: RequestInit) => Promise<Response> {
  // The cast is needed because the types of `fetch` describe Node's own copy of undici.
  const dispatcher = outboundPool(options) as unknown as Required<RequestInit>["dispatcher"];
  return (url, init) => fetch(url, { ...init, dispatcher, redirect: "manual" });
}

/**
 * Creates an agent with which `node:http`, or an SDK that is built on it, reaches `url`.
 *
 * @throws {FailedPreconditionError} if the proxy's address in the environment is malformed.
 */
export function outboundAgent(url: URL, options: AgentOptions = {}): PlainAgent {
  const proxy = proxyFor(url);
  const proxyEnv = { HTTP_PROXY: proxy, HTTPS_PROXY: proxy };
  const all = proxy ? { ...options, proxyEnv, timeout: CONNECT_MS } : options;
  return url.protocol === "https:" ? new TlsAgent(all) : new PlainAgent(all);
}

/** If a proxy hangs up instead of opening a tunnel, undici would reconnect at once and forever. */
function failingOnHangUp({ connect }: Tunnel): buildConnector.connector {
  return (target, done) =>
    connect(target, (...result) =>
      result[0] instanceof errors.SocketError ? done(new Error("the proxy hung up"), null) : done(...result),
    );
}
