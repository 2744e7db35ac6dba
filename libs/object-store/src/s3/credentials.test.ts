import { MINUTE_MS } from "@hearth/runtime/time-units";
import { describe, expect, it } from "@jest/globals";
import { ManualClock } from "@hearth/testing";

import { CredentialCache } from "./credentials.ts";

/** Creates a cache whose fake credential source issues numbered keys, each valid for an hour. */
function setUp() {
  const clock = new ManualClock();
  const source = { fetchCount: 0, isDown: false };
  const cache = new CredentialCache(async () => {
    const accessKeyId = `key ${++source.fetchCount}`;
    if (source.isDown) throw new Error("down");
    const expiresUnixMs = clock.nowMs() + 60 * MINUTE_MS;
    return { accessKeyId, secretAccessKey: "", sessionToken: undefined, identity: "", expiresUnixMs };
  }, clock);
  const keyAfter = async (ms: number): Promise<string> => {
    await clock.advance(ms);
    return (await cache.get()).accessKeyId;
  };
  return { cache, source, keyAfter };
}

describe("CredentialCache", () => {
  it("fetches once for all requests", async () => {
    const { cache, source, keyAfter } = setUp();
    await Promise.all([cache.get(), cache.get()]);
    await keyAfter(54 * MINUTE_MS);
    expect(source.fetchCount).toBe(1);
  });

  it("refreshes before expiry without making requests wait", async () => {
    const { keyAfter } = setUp();
    expect([await keyAfter(0), await keyAfter(56 * MINUTE_MS), await keyAfter(0)]).toEqual([
      "key 1",
      "key 1",
      "key 2",
    ]);
  });

  it("uses credentials until they expire while the source is down, and recovers with it", async () => {
    const { source, keyAfter } = setUp();
    await keyAfter(0);
    source.isDown = true;
    expect([await keyAfter(56 * MINUTE_MS), await keyAfter(1_000)]).toEqual(["key 1", "key 1"]);
    await expect(keyAfter(4 * MINUTE_MS)).rejects.toThrow("down");
    await expect(keyAfter(1_000)).rejects.toThrow("down");
    source.isDown = false;
    expect(await keyAfter(5_000)).toBe("key 4");
  });

  it("replaces rejected credentials, but not for every request", async () => {
    const { cache, keyAfter } = setUp();
    cache.reject(await cache.get());
    expect([await keyAfter(1_000), await keyAfter(4_000), await keyAfter(5_000)]).toEqual([
      "key 1",
      "key 2",
      "key 2",
    ]);
  });
});
