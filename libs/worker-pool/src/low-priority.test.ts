import { getPriority, platform } from "node:os";

import { describe, expect, it } from "@jest/globals";
import { Threads, WorkerPool } from "./index.ts";
import { lowerThreadPriority } from "./low-priority.ts";
import type * as tasks from "../test/priority-worker.ts";

const { signal } = new AbortController();

describe("lowerThreadPriority", () => {
  it("raises the niceness of a worker thread on Linux, never lowers it, and leaves the main thread alone", async () => {
    const isLinux = platform() === "linux";
    const before = getPriority();
    await using threads = new Threads({ role: "compaction", maxThreads: 1, idleTimeoutMs: 1000 });
    const entry = new URL("../test/priority-worker.ts", import.meta.url);
    await using pool = new WorkerPool<typeof tasks>({ entry, maxQueued: 1 }, threads);
    expect(await pool.run("niceness", [19, 5], [], signal)).toEqual(isLinux ? [19, 19] : [before, before]);
    lowerThreadPriority(19);
    expect(getPriority()).toBe(before);
  });

  it.each([0, 10])("is applied to every thread of a pool with the niceness %d", async (niceness) => {
    await using threads = new Threads({ role: "ingest", maxThreads: 1, niceness });
    const entry = new URL("../test/priority-worker.ts", import.meta.url);
    await using pool = new WorkerPool<typeof tasks>({ entry, maxQueued: 1 }, threads);
    const want = platform() === "linux" ? Math.max(5, niceness, getPriority()) : getPriority();
    expect(await pool.run("niceness", [0, 0], [], signal)).toEqual([want, want]);
  });
});
