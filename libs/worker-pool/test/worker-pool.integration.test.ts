import { once } from "node:events";
import { scheduler } from "node:timers/promises";
import { MessageChannel } from "node:worker_threads";
import { afterEach, beforeEach, describe, expect, it } from "@jest/globals";
import {
  CanceledError,
  Code,
  failureClassOf,
  InvalidArgumentError,
  InvariantError,
  MemoryLimitError,
  ResourceExhaustedError,
  StalledError,
  UnavailableError,
} from "@hearth/errors";

import { RunningThreads, Threads, WorkerPool } from "../src/index.ts";
import type * as tasks from "./example-worker.ts";
import type * as urgentTasks from "./urgent-worker.ts";

const { signal } = new AbortController();
const entry = new URL("./example-worker.ts", import.meta.url);

describe("WorkerPool", () => {
  let threads: Threads;
  let pool: WorkerPool<typeof tasks>;

  beforeEach(() => {
    threads = new Threads({ role: "test", maxThreads: 1, idleTimeoutMs: 10_000 });
    pool = new WorkerPool({ entry, maxQueued: 2 }, threads);
  });
  afterEach(async () => {
    await pool[Symbol.asyncDispose]();
    await threads[Symbol.asyncDispose]();
  });

  it("starts threads only when they are needed", async () => {
    expect(threads.count).toBe(0);
    expect(await pool.run("double", 21, [], signal)).toBe(42);
    expect(threads.count).toBe(1);
  });

  it("keeps the class of a failure whose cause stays in the thread", async () => {
    expect(await pool.run("allocate", 2 ** 52, [], signal).catch(failureClassOf)).toBe("too_large");
  });

  it("fails a task with the limit if its thread is ended for lack of memory, and goes on", async () => {
    using running = new RunningThreads();
    await pool.run("double", 1, [], signal);
    const spinning = pool.run("spin", undefined, [], signal).catch((error: unknown) => error);
    const error = new MemoryLimitError({ usedBytes: 2, limitBytes: 1 });
    const [thread] = running.all;
    expect(thread!.memory.sizeBytes).toBeGreaterThan(0);
    await thread!.end(error);
    expect(await spinning).toBe(error);
    expect(await pool.run("double", 21, [], signal)).toBe(42);
  });

  it("fails only the task whose thread crashes", async () => {
    await using two = new Threads({ role: "test", maxThreads: 2, idleTimeoutMs: 10_000 });
    const both = new WorkerPool<typeof tasks>({ entry, maxQueued: 2 }, two);
    const { port1, port2 } = new MessageChannel();
    const waiting = both.run("receive", port2, [port2], signal, "blue");
    await expect(both.run("crash", undefined, [], signal, "red")).rejects.toThrow(UnavailableError);
    port1.postMessage("hello");
    expect(await waiting).toBe("hello");
  });

  it.each([
    { fairnessKey: "red", code: Code.FailedPrecondition },
    { fairnessKey: "", code: Code.Unavailable },
  ])(
    "asks for a retry after a stall only if the task has no fairness key: '$fairnessKey'",
    async ({ fairnessKey, code }) => {
      using running = new RunningThreads();
      await pool.run("double", 1, [], signal, fairnessKey);
      const spinning = pool.run("spin", undefined, [], signal, fairnessKey).catch((error: unknown) => error);
      await running.all[0]!.end(new StalledError(5000));
      expect(await spinning).toMatchObject({ code, message: expect.stringContaining("-thread-stall-limit") });
      expect(failureClassOf(await spinning)).toBe("too_large");
    },
  );

  it("returns to its oldest thread after a burst, even if a newer one finished last", async () => {
    await using two = new Threads({ role: "test", maxThreads: 2, idleTimeoutMs: 600_000 });
    const both = new WorkerPool<typeof tasks>({ entry, maxQueued: 2 }, two);
    const oldest = await both.run("whoRuns", undefined, [], signal);
    const burst = ["blue", "red"].map((fairnessKey) => {
      const { port1, port2 } = new MessageChannel();
      return { port1, result: both.run("receive", port2, [port2], signal, fairnessKey) };
    });
    for (const { port1, result } of burst) {
      port1.postMessage("done");
      await result;
    }
    expect([two.count, await both.run("whoRuns", undefined, [], signal)]).toEqual([2, oldest]);
  });

  it("ends a thread that has been idle", async () => {
    using running = new RunningThreads();
    await using brief = new Threads({ role: "test", maxThreads: 1, idleTimeoutMs: 1 });
    const result = new WorkerPool<typeof tasks>({ entry, maxQueued: 2 }, brief).run("double", 1, [], signal);
    await once(running.all[0]!.worker, "exit");
    expect([await result, brief.count]).toEqual([2, 0]);
  });

  it("keeps a thread for as long as any of its tasks asks for", async () => {
    using running = new RunningThreads();
    await using two = new Threads({ role: "test", maxThreads: 2 });
    const usual = new WorkerPool<typeof tasks>({ entry, maxQueued: 2 }, two);
    const brief = new WorkerPool<typeof tasks>({ entry, maxQueued: 2, idleTimeoutMs: 1 }, two);
    const oldest = await usual.run("whoRuns", undefined, [], signal);
    const results = ["blue", "red"].map((key) => brief.run("double", 1, [], signal, key));
    await Promise.all([...results, once(running.all[1]!.worker, "exit")]);
    expect([two.count, await usual.run("whoRuns", undefined, [], signal)]).toEqual([1, oldest]);
  });

  it("does not charge a task with the last step of the one before", async () => {
    using running = new RunningThreads();
    const { port1, port2 } = new MessageChannel();
    const first = pool.run("receive", port2, [port2], signal, "blue");
    const thread = running.all[0]!;
    // A task takes two steps to begin.
    while (thread.work!.steps < 2) await scheduler.yield();
    const lastStep = thread.work!.steps;
    port1.postMessage("done");
    await first;
    const second = pool.run("double", 1, [], signal, "red");
    expect(thread.work!.steps).toBeGreaterThan(lastStep);
    await second;
  });

  it("transfers buffers in both directions", async () => {
    const bytes = new Uint8Array(1 << 20).fill(7);
    bytes[0] = 1;
    const reversed = await pool.run("reverse", { bytes }, [bytes.buffer], signal);
    expect(bytes.length).toBe(0);
    expect(reversed.lengthBefore).toBe(1 << 20);
    expect([reversed.bytes[0], reversed.bytes.at(-1)]).toEqual([7, 1]);
  });

  it("restores errors from the worker", async () => {
    const rejection = await pool.run("fail", "reject", [], signal).catch((error: unknown) => error);
    expect(rejection).toBeInstanceOf(InvalidArgumentError);
    expect(rejection).toMatchObject({ code: Code.InvalidArgument, message: "bad columns: row=3" });
    expect(rejection).toMatchObject({ stack: expect.stringContaining("example-worker.ts") });

    const limit = await pool.run("fail", "limit", [], signal).catch((error: unknown) => error);
    expect(limit).toBeInstanceOf(ResourceExhaustedError);
    expect(limit).toMatchObject({
      retryAfterMs: 250,
      rejection: { reason: "overloaded", setting: "-limit" },
    });

    await expect(pool.run("fail", "bug", [], signal)).rejects.toThrow(InvariantError);
    await expect(pool.run("fail", "plain", [], signal)).rejects.toMatchObject({
      name: "RangeError",
      message: "out of range",
    });
    await expect(pool.run("fail", "text", [], signal)).rejects.toThrow("a text");
  });

  it("releases a caller immediately, while the thread finishes the task and runs the next", async () => {
    const controller = new AbortController();
    const reason = new CanceledError("the caller went away");
    const abandoned = pool.run("double", 4, [], controller.signal);
    const next = pool.run("double", 5, [], signal);
    controller.abort(reason);
    await expect(abandoned).rejects.toBe(reason);
    expect(await next).toBe(10);
    expect(threads.count).toBe(1);
  });

  it("ends the thread of an aborted task if configured, and runs the next task in another", async () => {
    const settings = { entry, maxQueued: 2, endsAbandonedTasks: true };
    await using pool = new WorkerPool<typeof tasks>(settings, threads);
    const controller = new AbortController();
    const reason = new CanceledError("the caller went away");
    const spinning = pool.run("spin", undefined, [], controller.signal);
    const waiting = pool.run("double", 4, [], controller.signal);
    const next = pool.run("double", 5, [], signal);
    controller.abort(reason);
    await expect(spinning).rejects.toBe(reason);
    await expect(waiting).rejects.toBe(reason);
    expect(await next).toBe(10);
  });

  it("rejects tasks when the queue is full, and accepts them again later", async () => {
    const accepted = [1, 2, 3].map((value) => pool.run("double", value, [], signal));
    await expect(pool.run("double", 4, [], signal)).rejects.toThrow(ResourceExhaustedError);
    expect(await Promise.all(accepted)).toEqual([2, 4, 6]);
    expect(await pool.run("double", 4, [], signal)).toBe(8);
  });

  it("frees the places of waiting tasks whose callers have aborted", async () => {
    const controller = new AbortController();
    const running = pool.run("double", 1, [], signal);
    const abandoned = [2, 3].map((value) => pool.run("double", value, [], controller.signal));
    controller.abort(new CanceledError("the caller went away"));
    await Promise.allSettled(abandoned);
    const next = [4, 5].map((value) => pool.run("double", value, [], signal));
    expect(await Promise.all([running, ...next])).toEqual([2, 8, 10]);
  });

  it("counts a running task until it ends, even if its caller has aborted", async () => {
    const controller = new AbortController();
    const abandoned = pool.run("double", 1, [], controller.signal);
    controller.abort(new CanceledError("the caller went away"));
    await Promise.allSettled([abandoned]);
    const waiting = [2, 3].map((value) => pool.run("double", value, [], signal));
    await expect(pool.run("double", 4, [], signal)).rejects.toThrow(ResourceExhaustedError);
    expect(await Promise.all(waiting)).toEqual([4, 6]);
  });

  it("runs tasks in the order of arrival", async () => {
    const patient = new WorkerPool<typeof tasks>({ entry, maxQueued: 50 }, threads);
    const order: number[] = [];
    const values = Array.from({ length: 50 }, (_, index) => index);
    await Promise.all(
      values.map(async (value) => {
        await patient.run("double", value, [], signal);
        order.push(value);
      }),
    );
    expect(order).toEqual(values);
  });

  it("runs urgent tasks of another pool first", async () => {
    const urgentEntry = new URL("./urgent-worker.ts", import.meta.url);
    const urgent = new WorkerPool<typeof urgentTasks>(
      { entry: urgentEntry, maxQueued: 2, isUrgent: true },
      threads,
    );
    const order: string[] = [];
    const note = async (name: string, task: Promise<unknown>): Promise<void> => {
      await task;
      order.push(name);
    };
    await Promise.all([
      note("first", pool.run("double", 1, [], signal)),
      note("second", pool.run("double", 2, [], signal)),
      note("third", pool.run("double", 3, [], signal)),
      note("urgent", urgent.run("triple", 1, [], signal)),
    ]);
    // The urgent task cannot overtake a task that the thread has already started or reserved, so we
    // only expect it to finish before the third task.
    expect(order.indexOf("urgent")).toBeLessThan(order.indexOf("third"));
    expect(threads.count).toBe(1);
  });

  it("accepts tasks of another fairness key when one has filled the queue", async () => {
    const accepted = [1, 2, 3].map((value) => pool.run("double", value, [], signal, "greedy"));
    await expect(pool.run("double", 4, [], signal)).rejects.toThrow(ResourceExhaustedError);
    expect(await pool.run("double", 5, [], signal, "modest")).toBe(10);
    expect(await Promise.all(accepted)).toEqual([2, 4, 6]);
  });

  it("finishes its tasks when it is closed, and rejects new ones", async () => {
    const running = pool.run("double", 1, [], signal);
    await pool[Symbol.asyncDispose]();
    await pool[Symbol.asyncDispose]();
    expect(await running).toBe(2);
    await expect(pool.run("double", 1, [], signal)).rejects.toThrow(UnavailableError);
  });

  it("is unavailable if the code cannot be loaded", async () => {
    const missing = new URL("./no-such-worker.ts", import.meta.url);
    const broken = new WorkerPool<typeof tasks>({ entry: missing, maxQueued: 2 }, threads);
    await expect(broken.run("double", 1, [], signal)).rejects.toThrow(UnavailableError);
    await broken[Symbol.asyncDispose]();
  });
});
