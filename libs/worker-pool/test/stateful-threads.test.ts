import { MessageChannel, type MessagePort } from "node:worker_threads";
import { afterEach, beforeEach, describe, expect, it } from "@jest/globals";
import { CanceledError, Code, MemoryLimitError, NotFoundError, StalledError } from "@hearth/errors";
import { ManualClock } from "@hearth/testing";

import { MemoryGuard, RunningThreads, StatefulThreads } from "../src/index.ts";
import { PAUSE_MS, SUSPECT_MS } from "../src/suspects.ts";
import type { Command } from "./stateful-worker.ts";

const never = new AbortController().signal;
const ISOLATED = 9;
const DIED = { code: Code.Unavailable, message: "died" };

describe("StatefulThreads", () => {
  let threads: StatefulThreads<{ command: Command; owner: string }, unknown>;
  /** One message port for each started thread, through which the test talks to that thread. */
  let ports: MessagePort[];
  /** The owner of each request that was sent to a thread. */
  let senders: string[];
  let clock: ManualClock;
  const call = (command: Command, { owner = "blue", slot = 0, signal = never } = {}) =>
    threads.call({ command, owner }, { slot, owner }, signal);

  beforeEach(() => {
    ports = [];
    senders = [];
    clock = new ManualClock();
    threads = new StatefulThreads({
      role: "test",
      entry: new URL("./stateful-worker.ts", import.meta.url),
      setUp() {
        const { port1, port2 } = new MessageChannel();
        ports.push(port1);
        return {
          workerData: { port: port2 },
          transferList: [port2],
          encode(request) {
            senders.push(request.owner);
            return request;
          },
        };
      },
      isolatedSlot: ISOLATED,
      clock,
      messages: { closed: "closed", died: "died" },
    });
  });
  afterEach(() => threads[Symbol.asyncDispose]());

  it("chooses the thread by slot, and starts a new one after the thread was ended", async () => {
    const idIn = (slot: number) => call("threadId", { slot });
    const ids = await Promise.all([0, 1, 0].map(idIn));
    ids.push((await Promise.all([threads.end(1), idIn(1)]))[1], await idIn(1));
    expect(ids.map((id) => ids.indexOf(id))).toEqual([0, 1, 0, 3, 3]);
  });

  it("starts no thread for a call that is already canceled", async () => {
    await expect(call("threadId", { signal: AbortSignal.abort(new CanceledError("left")) })).rejects.toThrow(
      "left",
    );
    expect(ports).toHaveLength(0);
  });

  it("cancels one call in the thread while the others continue", async () => {
    const abort = new AbortController();
    const [kept, canceled] = [call("receive"), call("receive", { signal: abort.signal })];
    abort.abort(new CanceledError("left"));
    await expect(canceled).rejects.toThrow("left");
    expect(await call("abortReasons")).toBe("left");
    ports[0]?.postMessage("hello");
    expect(await kept).toBe("hello");
  });

  it("keeps the class of an error", async () => {
    await expect(call("fail")).rejects.toThrow(NotFoundError);
  });

  it("transfers the buffers of a result", async () => {
    expect([...((await call("transfer")) as Uint8Array)]).toEqual([1, 2, 3]);
    expect(await call("bytesLeft")).toBe(0);
  });

  it.each<Command>(["crash", "exit"])(
    "fails the owner's calls on %s, and repeats the others",
    async (command) => {
      const innocent = call("receive");
      const outcomes = await Promise.allSettled([
        call("receive", { owner: "red" }),
        call(command, { owner: "red" }),
      ]);
      expect(outcomes).toMatchObject([{ reason: DIED }, { reason: DIED }]);
      ports[1]?.postMessage("hello");
      expect(await innocent).toBe("hello");
    },
  );

  it("isolates an owner that has killed a thread, but only for a while", async () => {
    await Promise.allSettled([call("exit", { owner: "red" })]);
    await call("threadId", { owner: "red" });
    await threads.endUnusedIsolation();
    expect(threads.slots).toEqual([ISOLATED]);
    await clock.advance(SUSPECT_MS);
    await threads.endUnusedIsolation();
    await call("threadId", { owner: "red" });
    expect(threads.slots).toEqual([0]);
  });

  it("pauses an owner that kills a second thread", async () => {
    await Promise.allSettled([call("receive", { owner: "red" }), call("exit", { owner: "red" })]);
    await expect(call("exit", { owner: "red" })).rejects.toMatchObject(DIED);
    await expect(call("threadId", { owner: "red" })).rejects.toThrow("paused");
    await clock.advance(PAUSE_MS);
    await expect(call("threadId", { owner: "red" })).resolves.toBeGreaterThan(0);
  });

  it("repeats all calls if a thread is ended through no fault of theirs", async () => {
    using running = new RunningThreads();
    const waiting = call("receive");
    await call("threadId");
    await running.all[0]!.end(new MemoryLimitError({ usedBytes: 2, limitBytes: 1 }), { blamesOwner: false });
    ports[1]?.postMessage("hello");
    expect([await waiting, threads.slots]).toEqual(["hello", [0]]);
  });

  it("works off a backlog a few calls at a time after memory has run out", async () => {
    using running = new RunningThreads();
    const abort = new AbortController();
    const backlog = Promise.allSettled(
      Array.from({ length: 10 }, () => call("receive", { signal: abort.signal })),
    );
    await call("threadId");
    senders = [];
    await running.all[0]!.end(new MemoryLimitError({ usedBytes: 2, limitBytes: 1 }), { blamesOwner: false });
    const later = call("threadId");
    await call("threadId", { owner: "green" });
    expect(senders).toEqual(["blue", "blue", "blue", "blue", "green"]);
    abort.abort(new CanceledError("left"));
    await Promise.all([backlog, later]);
  });

  it.each([
    { filler: "red", isBlamed: false },
    { filler: "blue", isBlamed: true },
  ])("blames blue for a thread that $filler has filled: $isBlamed", async ({ filler, isBlamed }) => {
    using running = new RunningThreads();
    const memory = { usedBytes: () => 96, tidy: () => {}, shed: () => {} };
    const guard = new MemoryGuard(100, { clock, memory, threads: running, onAction: () => {} });
    const waiting = Promise.allSettled([call("receive")]);
    await call("hoard", { owner: filler });
    // Blue has the last turn, in which it adds nothing.
    await call("threadId");
    await guard.check();
    ports[1]?.postMessage("hello");
    expect(await waiting).toMatchObject([{ status: isBlamed ? "rejected" : "fulfilled" }]);
    expect(threads.isIsolated("blue")).toBe(isBlamed);
  });

  it("gives work that has stalled a shared thread one more chance, with more time", async () => {
    using running = new RunningThreads();
    const innocent = call("receive");
    const stalling = call("receive", { owner: "red" });
    await call("threadId", { owner: "red" });
    expect(running.all[0]?.work?.patience).toBe(1);
    await running.all[0]!.end(new StalledError(5000));
    await call("threadId", { owner: "red" });
    expect(threads.slots).toEqual([0, ISOLATED]);
    const isolated = running.all.at(-1)!;
    expect(isolated.work?.patience).toBe(4);
    await Promise.all([expect(stalling).rejects.toThrow(StalledError), isolated.end(new StalledError(5000))]);
    ports[1]?.postMessage("hello");
    expect(await innocent).toBe("hello");
  });

  it("closes even while a thread listens on a port, and refuses later calls", async () => {
    const running = call("receive").catch((error: unknown) => error);
    await call("threadId");
    await threads[Symbol.asyncDispose]();
    expect(await running).toMatchObject({ code: Code.Unavailable, message: "closed" });
    await expect(call("threadId")).rejects.toMatchObject({ code: Code.Unavailable, message: "closed" });
  });
});
