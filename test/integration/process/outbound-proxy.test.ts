/** Sends requests through a real proxy. Only the proxy can find the host `far.invalid`. */
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer, get as getPlain, type RequestListener } from "node:http";
import { createServer as createTlsServer, get as getOverTls } from "node:https";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import type { Duplex } from "node:stream";
import { text } from "node:stream/consumers";
import { defaultsOf } from "@hearth/config";
import { oidcSettings } from "@hearth/console";
import { HttpClient, outboundAgent, outboundFetch } from "@hearth/rpc/outbound";
import { untilAborted } from "@hearth/runtime";
import { noopLogger } from "@hearth/telemetry";
import { ManualClock } from "@hearth/testing";
import { describe, expect, it, jest } from "@jest/globals";

import { openStore, signal } from "../../../libs/object-store/test/open-store.ts";
import { OidcProvider } from "../../../services/addons/console/src/sign-in/oidc-provider.ts";
import { DebuginfodServer } from "../../../services/addons/debug-files/src/receive/debuginfod.ts";
import { bodyCopy, Mirror, type MirrorDeps } from "../../../services/distributor/src/receive/mirror.ts";
import { httpGet } from "../../../services/addons/scraper/src/http/http-get.ts";

const CERTIFICATES = join(import.meta.dirname, "..", "..", "..", "libs", "rpc", "test", "certificates");
const [cert, key] = ["far.crt", "self.key"].map((name) => readFileSync(join(CERTIFICATES, name), "utf8"));
const FAR = "http://far.invalid";
const FAR_TLS = "https://far.invalid";
const LOGIN = `Basic ${btoa("me:p@ss")}`;
const clock = new ManualClock();

const listener: RequestListener = ({ url = "", headers }, response) => {
  if (url.endsWith("/moved")) response.writeHead(307, { location: "/" }).end();
  else if (url.endsWith("/denied")) response.writeHead(407).end("sign in");
  else if (url.endsWith("/huge")) response.end(Buffer.alloc(5 * 2 ** 20));
  else response.end(`${headers.host} ${headers.authorization}`);
};

/** @param reject - handles requests for tunnels, instead of opening them. */
async function startProxy(reject?: (socket: Duplex) => void) {
  const seen: string[] = [];
  const far = createTlsServer({ cert, key }, listener);
  const proxy = createServer((request, response) => {
    seen.push(`${URL.parse(request.url ?? "")?.origin} ${request.headers["proxy-authorization"]}`);
    listener(request, response);
  }).on("connect", (request, socket) => {
    seen.push(`${request.url} ${request.headers["proxy-authorization"]}`);
    if (reject) return reject(socket);
    socket.write("HTTP/1.1 200 OK\r\n\r\n");
    far.emit("connection", socket);
  });
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  const stack = new AsyncDisposableStack();
  stack.use(proxy);
  proxy.on("connection", (socket) => stack.defer(() => void socket.destroy()));
  const HTTP_PROXY = `http://me:p%40ss@127.0.0.1:${(proxy.address() as AddressInfo).port}`;
  const env = jest.replaceProperty(process, "env", { HTTP_PROXY });
  stack.defer(() => env.restore());
  return Object.assign(stack, { seen });
}

async function send(url: string, trusts = true, stop = signal): Promise<string> {
  const options = {
    timeoutMs: 60_000,
    headers: { authorization: "Bearer a" },
    ca: trusts ? cert : undefined,
  };
  await using client = new HttpClient(options, clock);
  return await client.send({ method: "GET", url: new URL(url) }, stop);
}

async function getWithAgent(url: string, trusts = true, stop = signal): Promise<string> {
  const agent = outboundAgent(new URL(url), trusts ? { ca: cert } : {});
  const request = (url.startsWith("https:") ? getOverTls : getPlain)(url, {
    agent,
    headers: { authorization: "Bearer a" },
  });
  const [response] = await untilAborted(once(request, "response"), stop);
  return text(response);
}

async function store(...flags: string[]): Promise<void> {
  await using bucket = await openStore(["max-retries=0", ...flags].map((flag) => `-storage.${flag}`));
  await bucket.put("k", Uint8Array.of(1), {}, signal);
}

function storeInAzure(origin: string): Promise<void> {
  const account = `BlobEndpoint=${origin}/a;SharedAccessSignature=sig=b`;
  return store("backend=azure", "azure.container-name=b", `azure.connection-string=${account}`);
}

describe.each([
  { name: "a pool", get: send },
  { name: "an agent", get: getWithAgent },
])("$name behind a proxy", ({ get }) => {
  it.each([
    { url: FAR, asked: FAR },
    { url: FAR_TLS, asked: "far.invalid:443" },
  ])("reaches $url", async ({ url, asked }) => {
    await using proxy = await startProxy();
    expect(await get(url)).toBe("far.invalid Bearer a");
    expect(proxy.seen).toEqual([`${asked} ${LOGIN}`]);
  });

  it("checks the server's certificate", async () => {
    await using _ = await startProxy();
    await expect(get(FAR_TLS, false)).rejects.toThrow("self-signed");
    await expect(get("https://other.invalid")).rejects.toThrow("altnames");
    await expect(get("https://10.0.0.1")).rejects.toThrow("IP: 10.0.0.1");
  });

  it("leaves the proxy out for NO_PROXY", async () => {
    await using proxy = await startProxy();
    process.env["NO_PROXY"] = "0.0.0.0/8";
    await using near = createServer(listener).listen(0, "127.0.0.1");
    await once(near, "listening");
    expect(await get(`http://0.0.0.0:${(near.address() as AddressInfo).port}`)).toContain("Bearer a");
    expect(proxy.seen).toEqual([]);
  });

  it.each(["HTTP/1.1 403 Forbidden\r\n\r\n", ""])(
    "asks once if the proxy hangs up with %j",
    async (reply) => {
      await using proxy = await startProxy((socket) => socket.end(reply));
      await expect(get(FAR_TLS)).rejects.toThrow(/proxy|tunnel/iu);
      expect(proxy.seen).toHaveLength(1);
    },
  );

  it("can stop waiting for a silent proxy", async () => {
    const stop = new AbortController();
    await using _ = await startProxy(() => stop.abort(new Error("aborted")));
    await expect(get(FAR_TLS, true, stop.signal)).rejects.toThrow("aborted");
  });
});

describe("behind a proxy", () => {
  it.each([
    [`${FAR}/huge`, "exceeded max size"],
    [`${FAR_TLS}/huge`, "exceeded max size"],
    [`${FAR}/moved`, "307"],
    [`${FAR}/denied`, "407"],
  ])("%s fails with %s", async (url, want) => {
    await using _ = await startProxy();
    await expect(send(url)).rejects.toThrow(want);
  });

  it("the SDK of Azure follows our rules instead of its own", async () => {
    await using proxy = await startProxy();
    const handler = jest.fn(listener);
    await using near = createServer(handler).listen(0, "127.0.0.1");
    await once(near, "listening");
    await Promise.allSettled([storeInAzure(`http://127.0.0.1:${(near.address() as AddressInfo).port}`)]);
    expect(proxy.seen).toEqual([]);
    expect(handler).toHaveBeenCalledTimes(1);
  });

  it("the scraper connects directly", async () => {
    await using proxy = await startProxy();
    await using near = createServer(listener).listen(0, "127.0.0.1");
    await once(near, "listening");
    const url = new URL(`http://0.0.0.0:${(near.address() as AddressInfo).port}`);
    expect(await text((await httpGet({}, "", clock)(url, signal)).body)).toContain(url.host);
    expect(proxy.seen).toEqual([]);
  });

  it("fetch follows no redirect", async () => {
    await using _ = await startProxy();
    expect((await outboundFetch()(`${FAR}/moved`, { redirect: "follow" })).status).toBe(307);
  });

  it.each(
    Object.entries<() => Promise<unknown>>({
      S3: () =>
        store(
          "backend=s3",
          "s3.bucket-name=b",
          `s3.endpoint=${FAR}`,
          "s3.access-key-id=a",
          "s3.secret-access-key=b",
        ),
      GCS: () => store("backend=gcs", "gcs.bucket-name=b", `gcs.endpoint=${FAR}`),
      Azure: () => storeInAzure(FAR),
      OIDC: () =>
        new OidcProvider({ ...defaultsOf(oidcSettings), issuerUrl: FAR }, async () => "").begin(FAR),
      async debuginfod() {
        await using server = new DebuginfodServer(FAR, clock);
        await server.fetch("ab", async () => {}, signal);
      },
      async mirror() {
        const metrics = { mirroredRequests: { inc() {} } } as unknown as MirrorDeps["metrics"];
        const settings = { mirrorUrl: FAR, mirrorTimeoutMs: 60_000, mirrorMaxInFlightBytes: Infinity };
        await using mirror = new Mirror(settings, { clock, metrics, logger: noopLogger });
        const copy = bodyCopy("/ingest", {}, Uint8Array.of(1));
        mirror.follow(Promise.resolve(), { tenant: "acme", report: {}, copy: () => copy });
      },
    }),
  )("the %s client asks the proxy", async (_, call) => {
    await using proxy = await startProxy();
    // The response makes no sense to most clients.
    await Promise.allSettled([call()]);
    expect(proxy.seen).toEqual([`${FAR} ${LOGIN}`]);
  });
});
