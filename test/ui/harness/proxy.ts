import { once } from "node:events";
import { createServer, request } from "node:http";
import type { AddressInfo } from "node:net";
import { pipeline } from "node:stream";

export interface ProxyOptions {
  /** The proxy serves only paths below this prefix, and strips the prefix from requests. */
  readonly prefix?: string;
  /** Requires basic authentication, and passes the user name on as the tenant. */
  readonly authenticates?: boolean;
}

/** Starts a reverse proxy like those that operators put in front of Hearth. */
export async function startProxy(
  targetUrl: string,
  { prefix = "", authenticates = false }: ProxyOptions,
): Promise<AsyncDisposable & { readonly url: string }> {
  const proxy = createServer((incoming, response) => {
    const { method, headers, url = "" } = incoming;
    if (!url.startsWith(`${prefix}/`)) return void response.writeHead(404).end();
    if (authenticates) {
      const [user] = atob(headers.authorization?.replace("Basic ", "") ?? "").split(":");
      if (!user) return void response.writeHead(401, { "www-authenticate": 'Basic realm="test"' }).end();
      headers["x-scope-orgid"] = user;
    }
    const outgoing = request(targetUrl + url.slice(prefix.length), { method, headers }, (upstream) => {
      // The browser may have closed its page in the meantime.
      if (response.destroyed) return void upstream.destroy();
      response.writeHead(upstream.statusCode ?? 502, upstream.headers).flushHeaders();
      return void pipeline(upstream, response, () => undefined);
    });
    return void incoming.pipe(outgoing).on("error", () => response.destroy());
  });
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  return {
    url: `http://127.0.0.1:${(proxy.address() as AddressInfo).port}${prefix}`,
    async [Symbol.asyncDispose]() {
      proxy.close().closeAllConnections();
      await once(proxy, "close");
    },
  };
}
