import { createClient, type Transport } from "@connectrpc/connect";
import {
  createConnectTransport,
  createGrpcTransport,
  createGrpcWebTransport,
} from "@connectrpc/connect-node";
import { describe, expect, it } from "@jest/globals";

import { PusherService } from "@hearth/proto/push/v1";
import { QuerierService } from "@hearth/proto/querier/v1";
import { implement } from "@hearth/rpc";

import { needs } from "../index.ts";
import { type RunningServer, startServer } from "../../test/support/start-server.ts";

const start = (pathPrefix: string): Promise<RunningServer> =>
  startServer({
    settings: { pathPrefix },
    services: [
      implement(PusherService, { push: () => ({}) }),
      implement(QuerierService, { labelNames: () => ({ names: ["found"] }) }),
    ],
    routes: [
      (app) => {
        app.post("/ingest", needs("none"), (request) => request.query);
      },
    ],
  });

/**
 * The client transports to test. Each of them appends a slash and the service name to `baseUrl`.
 */
const TRANSPORTS: readonly { name: string; make: (baseUrl: string) => Transport }[] = [
  { name: "Connect, HTTP/1.1", make: (baseUrl) => createConnectTransport({ baseUrl, httpVersion: "1.1" }) },
  {
    name: "Connect JSON, HTTP/1.1",
    make: (baseUrl) => createConnectTransport({ baseUrl, httpVersion: "1.1", useBinaryFormat: false }),
  },
  { name: "Connect, HTTP/2", make: (baseUrl) => createConnectTransport({ baseUrl, httpVersion: "2" }) },
  { name: "gRPC", make: (baseUrl) => createGrpcTransport({ baseUrl }) },
  { name: "gRPC-Web", make: (baseUrl) => createGrpcWebTransport({ baseUrl, httpVersion: "1.1" }) },
];

const PATHS = [
  { pathPrefix: "", path: "//" },
  { pathPrefix: "/hearth", path: "/hearth//" },
  { pathPrefix: "/hearth", path: "//hearth///" },
];

const headers = { "x-scope-orgid": "acme" };

describe.each(PATHS)("a server address that ends in $path", ({ pathPrefix, path }) => {
  it.each(TRANSPORTS)("serves $name", async ({ make }) => {
    await using server = await start(pathPrefix);
    const transport = make(server.baseUrl + path);
    await createClient(PusherService, transport).push({}, { headers });
    const { names } = await createClient(QuerierService, transport).labelNames({}, { headers });
    expect(names).toEqual(["found"]);
  });

  it("serves plain routes, and does not change the query", async () => {
    await using server = await start(pathPrefix);
    const response = await fetch(`${server.baseUrl}${path}ingest?name=a//b`, { method: "POST" });
    expect(await response.json()).toEqual({ name: "a//b" });
  });
});
