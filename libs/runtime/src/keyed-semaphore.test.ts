import { expect, it } from "@jest/globals";

import { KeyedSemaphore } from "./keyed-semaphore.ts";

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
