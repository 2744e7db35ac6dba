import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import { describeObjectStore } from "../object-store-contract.ts";
import { openStore, reportOf, signal } from "../open-store.ts";
import { BUCKET, SERVERS, startServer } from "./servers.ts";

describe.each(SERVERS)("$name", (server) => {
  const resources = new AsyncDisposableStack();
  let port: number;
  let testCount = 0;

  beforeAll(async () => {
    ({ port } = await startServer(server, resources));
  }, 300_000);
  afterAll(() => resources.disposeAsync());

  for (const variant of [[], ...(server.variants ?? [])]) {
    describeObjectStore(`with ${variant[0] ?? "default settings"}`, async () => {
      const store = await openStore([
        ...server.flags(port, BUCKET),
        ...variant,
        `-storage.prefix=test-${testCount++}`,
      ]);
      return { store, close: async () => store[Symbol.asyncDispose]() };
    });
  }

  it("does not take a missing bucket for a missing object", async () => {
    await using store = await openStore(server.flags(port, "missing"));
    for (const operation of ["get", "head", "delete"] as const) {
      expect(await reportOf(store[operation]("k", signal))).toMatch(/create the (?:bucket|container)/u);
    }
  });

  it("is unavailable after the server has stopped", async () => {
    await using store = await openStore(server.flags(port, BUCKET));
    await resources.disposeAsync();
    expect(await reportOf(store.put("k", Uint8Array.of(1), {}, signal))).toContain("ECONNREFUSED");
    expect(await reportOf(store.get("k", signal))).toContain("ECONNREFUSED");
  });
});
