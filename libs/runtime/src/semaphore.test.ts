import { describe, expect, it } from "@jest/globals";

import { KeyedSemaphore, Semaphore } from "./semaphore.ts";

describe("Semaphore", () => {
  it("keeps the order of the remaining waiters if some give up", async () => {
    const semaphore = new Semaphore(1);
    const gate = Promise.withResolvers<void>();
    const first = semaphore.run(() => gate.promise);
    const ran: number[] = [];
    const leaving = new AbortController();
    const waiting = [0, 1, 2, 3].map((number) =>
      semaphore.run(async () => ran.push(number), number % 2 === 0 ? leaving.signal : undefined),
    );
    const settled = Promise.allSettled(waiting);
    leaving.abort(new Error("left"));
    gate.resolve();
    await first;
    expect((await settled).map(({ status }) => status)).toEqual([
      "rejected",
      "fulfilled",
      "rejected",
      "fulfilled",
    ]);
    expect(ran).toEqual([1, 3]);
  });
});

it("lets other keys pass the queue of a busy key, up to the total", async () => {
  const semaphore = new KeyedSemaphore({ perKey: 2, total: 3 });
  const gate = Promise.withResolvers<void>();
  const started: string[] = [];
  const calls = ["a", "a", "a", "b", "c"].map((key) => {
    const work = (): Promise<void> => {
      started.push(key);
      return gate.promise;
    };
    return semaphore.run(key, work, new AbortController().signal);
  });
  await new Promise((resolve) => setImmediate(resolve));
  expect(started).toEqual(["a", "a", "b"]);
  gate.resolve();
  await Promise.all(calls);
  expect(started).toEqual(["a", "a", "b", "c", "a"]);
});
