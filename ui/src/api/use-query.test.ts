import { afterEach, expect, it, jest } from "@jest/globals";

import { startLoading } from "./use-query.ts";

afterEach(() => {
  jest.restoreAllMocks();
  Reflect.deleteProperty(globalThis, "document");
});

it("a repeated query reports a server that hangs, and then its response", async () => {
  Object.assign(globalThis, { document: { hidden: false } });
  const timer = jest.spyOn(globalThis, "setInterval").mockImplementation(() => 0 as never);
  const clock = jest.spyOn(performance, "now").mockReturnValue(0);
  const response = Promise.withResolvers<string>();
  const responded = Promise.withResolvers<void>();
  const shown: unknown[] = [];
  const stop = startLoading(
    () => response.promise,
    5000,
    [],
    ({ data, error }) => {
      shown.push(data ?? error?.message);
      if (data) responded.resolve();
    },
  );
  for (const elapsedMs of [5000, 25_000]) {
    clock.mockReturnValue(elapsedMs);
    timer.mock.calls[0]![0]();
  }
  response.resolve("1 of 1 nodes");
  await responded.promise;
  stop();
  expect(shown).toEqual(["The server is not responding.", "1 of 1 nodes"]);
});
