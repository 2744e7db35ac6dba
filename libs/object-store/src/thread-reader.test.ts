import { once } from "node:events";
import { describe, expect, it } from "@jest/globals";
import { DataLossError, NotFoundError } from "@hearth/errors";
import { systemClock } from "@hearth/runtime";

import { MemoryObjectStore } from "../test/support/memory-object-store.ts";
import { openBucketHandle, shareBucket } from "./thread-reader.ts";

const { signal } = new AbortController();
const range = { offset: 1, length: 2 };

describe("a bucket that is read through a port", () => {
  it("returns bytes, and tells missing objects from corrupt ones", async () => {
    const store = new MemoryObjectStore({ clock: systemClock });
    await store.put("whole", Uint8Array.of(1, 2, 3), {}, signal);
    await store.put("short", Uint8Array.of(1), {}, signal);
    using shared = shareBucket({ store });
    const reader = openBucketHandle(shared.handle);
    expect([...(await reader.getRange("whole", range, signal))]).toEqual([2, 3]);
    await expect(reader.getRange("short", range, signal)).rejects.toThrow(DataLossError);
    await expect(reader.getRange("missing", range, signal)).rejects.toThrow(NotFoundError);
    expect([...(await reader.get("whole", signal))]).toEqual([1, 2, 3]);
    expect(await Array.fromAsync(reader.list("wh", {}, signal))).toMatchObject([{ key: "whole" }]);
  });

  it.each(["cancels it", "ends"])("aborts a read when its thread %s", async (how) => {
    const started = Promise.withResolvers<AbortSignal>();
    const getRange = (_key: string, _range: unknown, stop: AbortSignal) =>
      new Promise<never>(() => started.resolve(stop));
    using shared = shareBucket({
      store: Object.assign(new MemoryObjectStore({ clock: systemClock }), { getRange }),
    });
    const controller = new AbortController();
    openBucketHandle(shared.handle)
      .getRange("k", range, controller.signal)
      .catch(() => undefined);
    const stop = await started.promise;
    expect(stop.aborted).toBe(false);
    if (how === "ends") shared.transfer[0]?.close();
    else controller.abort();
    await once(stop, "abort");
  });
});
