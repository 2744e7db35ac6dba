import { once } from "node:events";
import { createServer } from "node:http";

import type { Interceptor } from "@connectrpc/connect";
import { connectNodeAdapter } from "@connectrpc/connect-node";

import { mountServices, type ServiceRegistration } from "./service-registration.ts";

/**
 * Serves RPCs on a Unix socket until the result is disposed of. Callers are trusted, so the
 * permissions of the socket's directory must keep others out.
 */
export async function serveOnSocket(
  path: string,
  content: {
    readonly services: readonly ServiceRegistration[];
    readonly interceptors: readonly Interceptor[];
    readonly readMaxBytes: number;
  },
): Promise<AsyncDisposable> {
  const server = createServer(
    connectNodeAdapter({
      routes: (router) => mountServices(router, content.services, content.readMaxBytes),
      interceptors: [...content.interceptors],
      acceptCompression: [],
    }),
  );
  await once(server.listen(path), "listening");
  return {
    async [Symbol.asyncDispose]() {
      const closed = once(server.close(), "close");
      server.closeAllConnections();
      await closed;
    },
  };
}
