import { expect, it } from "@jest/globals";

import { OwnerSemaphore } from "./owner-semaphore.ts";

it("lets other owners pass the queue of a busy owner, up to the total", async () => {
  const semaphore = new OwnerSemaphore({ perOwner: 2, total: 3 });
  const gate = Promise.withResolvers<void>();
  const started: string[] = [];
  const calls = ["a", "a", "a", "b", "c"].map((owner) => {
    const work = (): Promise<void> => {
      started.push(owner);
      return gate.promise;
    };
    return semaphore.run(owner, work, new AbortController().signal);
  });
  await new Promise((resolve) => setImmediate(resolve));
  expect(started).toEqual(["a", "a", "b"]);
  gate.resolve();
  await Promise.all(calls);
  expect(started).toEqual(["a", "a", "b", "c", "a"]);
});
