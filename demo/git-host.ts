// Stands in for the shop's Git host, so that the demo shows source without a network or any setup.
// The profiles name a repository on GitHub, and `redirect-github.mjs` sends the server's requests
// for it here. Hearth itself therefore needs no code for the demo.
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";

import { Release } from "./shop/release.ts";
import { SERVICES } from "./shop/services.ts";
import type { ScheduledProfile } from "./shop/shop.ts";
import { stacksOf } from "./shop/stacks.ts";

export interface GitHost extends Disposable {
  readonly url: string;
}

/** Serves each file as plain text under `/SERVICE@VERSION/PATH`. */
export async function startGitHost(): Promise<GitHost> {
  const server = createServer(({ url = "" }, response) => {
    const [, name, version = "", path = ""] = /^\/([\w-]+)(?:@|%40)([^/]+)\/(.+)$/u.exec(url) ?? [];
    const service = SERVICES.find((each) => each.name === name);
    const lines = service && new Release(service, stacksOf(service), version).source.files.get(path);
    response.writeHead(lines ? 200 : 404, { "content-type": "text/plain; charset=utf-8" });
    response.end(lines?.join("\n") ?? "The demo has only the shop's own source code.");
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    [Symbol.dispose]: () => server.close().closeAllConnections(),
  };
}

/** Makes the UI of the server at `url` link to the host, because GitHub has no such repository. */
export async function linkToGitHost(url: string, host: GitHost, signal: AbortSignal): Promise<void> {
  const setting = { name: "hearth.source-url-template", value: `${host.url}/{ref}/{path}` };
  const response = await fetch(`${url}/settings.v1.SettingsService/Set`, {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ setting }),
    signal,
  });
  if (!response.ok) throw new Error(`could not store the URL template: ${await response.text()}`);
}

/** Adds the labels that say where a profile's source code is. */
export function withSourceLabels(profile: ScheduledProfile): ScheduledProfile {
  return {
    ...profile,
    generate() {
      const { labels, pprof } = profile.generate();
      const source = {
        service_repository: "github.com/example/shop",
        service_git_ref: `${profile.service}@${labels["version"]}`,
      };
      return { labels: { ...labels, ...source }, pprof };
    },
  };
}
