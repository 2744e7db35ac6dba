import { describe, expect, it } from "@jest/globals";

import { READ_MAX_BYTES, testServer } from "./support/server.ts";

const server = testServer();

describe("an upload that is rejected before its body has arrived", () => {
  it.each([
    { path: "/ingest?name=api&format=pprof", type: "application/octet-stream" },
    { path: "/v1development/profiles", type: "application/x-protobuf" },
  ])("keeps its connection, so that the client can read the error: $path", async (route) => {
    const body = new Uint8Array(16 * READ_MAX_BYTES);
    const { status, headers } = await server.newTenant().send({ ...route, body });
    expect([status, headers.get("connection")]).toEqual([413, "keep-alive"]);
  });
});
