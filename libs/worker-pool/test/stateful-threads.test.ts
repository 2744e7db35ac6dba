import { MessageChannel, type MessagePort } from "node:worker_threads";
import { afterEach, beforeEach, describe, expect, it } from "@jest/globals";
import { CanceledError, Code, NotFoundError } from "@hearth/errors";

import { StatefulThreads } from "../src/index.ts";
import type { Command } from "./stateful-worker.ts";

const never = new AbortController().signal;
const DIED = { code: Code.Unavailable, message: "died" };

describe("StatefulThreads", () => {
  let threads: StatefulThreads<Command, unknown>;
  /** One message port for each started thread, through which the test talks to that thread. */
  let ports: MessagePort[];
  let crashes: string[];
  const call = (command: Command, signal = never) => threads.call(command, 0, signal);

  beforeEach(() => {
    ports = [];
    crashes = [];
    threads = new StatefulThreads({
      role: "test",
      entry: new URL("./stateful-worker.ts", import.meta.url),
      setUp() {
        const { port1, port2 } = new MessageChannel();
        ports.push(port1);
        return { workerData: { port: port2 }, transferList: [port2], encode: (command) => command };
      },
      onCrash: (error) => crashes.push((error as Error).message),
      messages: { closed: "closed", died: "died" },
    });
  });
  afterEach(() => threads[Symbol.asyncDispose]());

  it("chooses the thread by slot, and starts a new one after the thread was ended", async () => {
    const idIn = (slot: number) => threads.call("threadId", slot, never);
    const ids = await Promise.all([0, 1, 0].map(idIn));
    ids.push((await Promise.all([threads.end(1), idIn(1)]))[1], await idIn(1));
    expect(ids.map((id) => ids.indexOf(id))).toEqual([0, 1, 0, 3, 3]);
  });

  it("starts no thread for a call that is already canceled", async () => {
    await expect(call("threadId", AbortSignal.abort(new CanceledError("left")))).rejects.toThrow("left");
    expect(ports).toHaveLength(0);
  });

  it("cancels one call in the thread while the others continue", async () => {
    const abort = new AbortController();
    const [kept, canceled] = [call("receive"), call("receive", abort.signal)];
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

  it.each<{ command: Command; want: string[] }>([
    { command: "crash", want: ["crashed"] },
    { command: "exit", want: [] },
  ])("fails all calls on $command, and sets up a new thread for the next", async ({ command, want }) => {
    const outcomes = await Promise.allSettled([call("receive"), call(command)]);
    expect(outcomes).toMatchObject([{ reason: DIED }, { reason: DIED }]);
    expect(crashes).toEqual(want);
    const received = call("receive");
    ports[1]?.postMessage("hello");
    expect(await received).toBe("hello");
  });

  it("closes even while a thread listens on a port, and refuses later calls", async () => {
    const running = call("receive").catch((error: unknown) => error);
    await call("threadId");
    await threads[Symbol.asyncDispose]();
    expect(await running).toMatchObject(DIED);
    await expect(call("threadId")).rejects.toMatchObject({ code: Code.Unavailable, message: "closed" });
  });
});
