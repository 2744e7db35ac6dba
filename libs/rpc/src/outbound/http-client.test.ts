import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer, type Server } from "node:https";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { text } from "node:stream/consumers";

import { ManualClock } from "@hearth/testing";
import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import { errorExcerpt, HttpClient } from "./http-client.ts";

const pem = (name: string): string =>
  readFileSync(join(import.meta.dirname, "..", "..", "test", "certificates", name), "utf8");
const [cert, key] = [pem("self.crt"), pem("self.key")];
const { signal } = new AbortController();
const OPTIONS = { timeoutMs: 60_000, headers: { authorization: "Bearer abc" }, ca: cert };

describe("HttpClient", () => {
  const clock = new ManualClock();
  let server: Server;
  const urlOf = (path: string): URL =>
    new URL(path, `https://127.0.0.1:${(server.address() as AddressInfo).port}`);

  beforeAll(async () => {
    server = createServer({ cert, key }, (request, response) => {
      if (request.url === "/moved") response.writeHead(307, { location: "/" }).end("elsewhere");
      else if (request.url === "/huge") response.end(Buffer.alloc(5 * 2 ** 20));
      else if (request.url === "/silent") void clock.advance(OPTIONS.timeoutMs);
      else
        void text(request).then((body) =>
          response.end(`${request.url} ${request.headers.authorization} ${body}`),
        );
    }).listen(0, "127.0.0.1");
    await once(server, "listening");
  });

  afterAll(() => server[Symbol.asyncDispose]());

  it("sends its headers to a server that its CA vouches for", async () => {
    await using client = new HttpClient(OPTIONS, clock);
    const response = await client.send({ method: "POST", url: urlOf("/a?b"), body: "c" }, signal);
    expect(response).toBe("/a?b Bearer abc c");
  });

  it.each([
    { name: "an unknown certificate", path: "/", ca: undefined, want: "self-signed" },
    { name: "a redirect", path: "/moved", ca: cert, want: /status 307$/u },
    { name: "a huge response", path: "/huge", ca: cert, want: "exceeded max size" },
    { name: "silence", path: "/silent", ca: cert, want: "took too long" },
  ])("fails on $name", async ({ path, ca, want }) => {
    await using client = new HttpClient({ ...OPTIONS, ca }, clock);
    await expect(client.send({ method: "GET", url: urlOf(path) }, signal)).rejects.toThrow(want);
  });
});

const URL_WITH_KEYS = new URL(
  "https://ann:pass%40word@mimir/hooks/T0123456789/write?key=canary%2B1234&barekey",
);
const HEADERS = { authorization: `Basic ${btoa("bob:hunter2")}`, "x-key": "Bearer abc.defghi" };

it.each([
  ["out of order sample\n", "out of order sample"],
  [
    "no backend for /hooks/T0123456789/write?key=canary%2B1234&barekey",
    "no backend for /hooks/***/write?key=***&***",
  ],
  ["canary+1234, canary&#43;1234", "***, ***&#43;***"],
  ["ann:pass@word, bob:hunter2", "***:***, ***:***"],
  [`${HEADERS.authorization} abc.defghi`, "*** abc.***"],
  [`${"x".repeat(96)}canary+1234`, `${"x".repeat(96)}***`],
])("turns the response %j into %j", (text, want) => {
  expect(errorExcerpt(text, URL_WITH_KEYS, HEADERS)).toBe(want);
});
