import { expect, it } from "@jest/globals";

import { Thread, ThreadLostError } from "./thread.ts";

it("lets a thread finish loading its code before it is terminated", async () => {
  const flags = new Int32Array(new SharedArrayBuffer(12));
  const entry = new URL("../test/loading-worker.ts", import.meta.url);
  const thread = new Thread({ role: "test", entry, workerData: { flags }, onEnd: () => {} });
  await Atomics.waitAsync(flags, 0, 0).value;
  const ended = thread.end();
  Atomics.store(flags, 1, 1);
  Atomics.notify(flags, 1);
  await ended;
  expect(Atomics.load(flags, 2)).toBe(1);
});

it("lets a thread finish its call of zlib, but start no other, before it is terminated", async () => {
  const flags = new Int32Array(new SharedArrayBuffer(12));
  const entry = new URL("../test/compressing-worker.ts", import.meta.url);
  const thread = new Thread({ role: "test", entry, workerData: { flags }, onEnd: () => {} });
  const call = thread.call("compress", { fairnessKey: "", signal: new AbortController().signal });
  await Atomics.waitAsync(flags, 0, 0).value;
  const ended = thread.end();
  await expect(call).rejects.toThrow(ThreadLostError);
  Atomics.store(flags, 1, 1);
  Atomics.notify(flags, 1);
  await ended;
  expect(Atomics.load(flags, 2)).toBe(1);
});
