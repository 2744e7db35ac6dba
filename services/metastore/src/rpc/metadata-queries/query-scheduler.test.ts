import { expect, it } from "@jest/globals";

import { QueryScheduler } from "./query-scheduler.ts";

it("starts one call per iteration of the event loop, alternating between tenants", async () => {
  const scheduler = new QueryScheduler();
  const started: string[] = [];
  const calls = ["a", "a", "a", "b", "a", "b"].map((tenant) =>
    scheduler.wait(tenant).then(() => void started.push(tenant)),
  );
  for (let turn = 1; turn <= calls.length; turn++) {
    await new Promise((resolve) => setImmediate(resolve));
    expect(started).toHaveLength(turn);
  }
  expect(started.join("")).toBe("ababaa");
});
