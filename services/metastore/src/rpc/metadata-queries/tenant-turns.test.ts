import { expect, it } from "@jest/globals";

import { TenantTurns } from "./tenant-turns.ts";

it("starts one call per iteration of the event loop, alternating between tenants", async () => {
  const turns = new TenantTurns();
  const started: string[] = [];
  const calls = ["a", "a", "a", "b", "a", "b"].map((tenant) =>
    turns.wait(tenant).then(() => void started.push(tenant)),
  );
  for (let turn = 1; turn <= calls.length; turn++) {
    await new Promise((resolve) => setImmediate(resolve));
    expect(started).toHaveLength(turn);
  }
  expect(started.join("")).toBe("ababaa");
});
