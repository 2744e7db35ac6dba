import { generateKeyPairSync } from "node:crypto";
import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";

import { jest } from "@jest/globals";
import Provider from "oidc-provider";

export const CLIENT = { id: "hearth", secret: "a secret of the client" };

export interface IdentityProvider extends AsyncDisposable {
  readonly issuerUrl: string;
  /** While this is true, the provider responds to every request with 503. */
  isDown: boolean;
}

/**
 * Starts a real OpenID Connect provider. Its login page has a link for each user, which leads to
 * `?user=NAME`. Its host is `localhost`, which browsers regard as another site than 127.0.0.1.
 */
export async function startIdentityProvider(
  redirectUrls: readonly string[],
  groupsByUser: Readonly<Record<string, readonly string[]>>,
): Promise<IdentityProvider> {
  const server = createServer();
  await once(server.listen(0, "localhost"), "listening");
  const issuerUrl = `http://localhost:${(server.address() as AddressInfo).port}`;
  // The provider warns that it keeps its state in memory, which is just what a test wants.
  const warning = jest.spyOn(console, "warn").mockReturnValue();
  const provider = new Provider(issuerUrl, {
    clients: [{ client_id: CLIENT.id, client_secret: CLIENT.secret, redirect_uris: [...redirectUrls] }],
    claims: { email: ["email"], profile: ["groups"] },
    cookies: { keys: ["a key for tests"] },
    jwks: {
      keys: [generateKeyPairSync("rsa", { modulusLength: 2048 }).privateKey.export({ format: "jwk" })],
    },
    features: { devInteractions: { enabled: false } },
    pkce: { required: () => true },
    ttl: { AccessToken: 600, Grant: 600, IdToken: 600, Interaction: 600, Session: 600 },
    findAccount: (_, sub) => ({
      accountId: sub,
      claims: () => ({ sub, email: `${sub}@example.com`, groups: groupsByUser[sub] }),
    }),
  });
  warning.mockRestore();

  async function logIn(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const accountId = new URL(request.url!, issuerUrl).searchParams.get("user");
    if (accountId === null) {
      const links = Object.keys(groupsByUser).map((user) => `<a href="?user=${user}">${user}</a>`);
      response
        .setHeader("content-type", "text/html")
        .end(`<link rel="icon" href="data:,">${links.join(" ")}`);
      return;
    }
    const grant = new provider.Grant({ accountId, clientId: CLIENT.id });
    grant.addOIDCScope("openid email profile");
    const consent = { grantId: await grant.save() };
    await provider.interactionFinished(request, response, { login: { accountId }, consent });
  }

  const handle = provider.callback();
  const running: IdentityProvider = {
    issuerUrl,
    isDown: false,
    async [Symbol.asyncDispose]() {
      server.close().closeAllConnections();
      await once(server, "close");
    },
  };
  server.on("request", (request, response) => {
    if (running.isDown) response.writeHead(503).end();
    else void (request.url?.startsWith("/interaction/") ? logIn : handle)(request, response);
  });
  return running;
}
