import { noopLogger } from "@hearth/telemetry";
import { expect, it } from "@jest/globals";

import { testFrontend } from "../test/fakes.ts";
import { WARM_UP_PAUSE_MS, WARM_UP_ROUNDS, warmUp } from "./warm-up.ts";

const CPU = "process_cpu:cpu:nanoseconds:cpu:nanoseconds";

function start(tenants: string[]) {
  const test = testFrontend();
  test.metastore.labelSets = [{ __profile_type__: CPU, service_name: 'the "shop"' }];
  const thread = { isStarted: false };
  const deps = {
    tenants: async () => tenants,
    startThread: async () => void (thread.isStarted = true),
    logger: noopLogger,
  };
  const ended = warmUp(test.frontend, deps, new AbortController().signal);
  const pass = async (rounds: number): Promise<void> => {
    for (let round = 0; round < rounds; round++) {
      const next = test.clock.nextSleepMs((ms) => ms === WARM_UP_PAUSE_MS);
      await test.clock.advance(WARM_UP_PAUSE_MS);
      await Promise.race([next, ended]);
    }
  };
  const kinds = () => test.backend.requests.map(({ queries }) => queries?.[0]?.query?.case);
  return { ...test, thread, ended, pass, kinds };
}

it("waits for a profile, and then asks for a flame graph, a chart and a diff", async () => {
  const tenants: string[] = [];
  const { thread, pass, kinds } = start(tenants);
  await pass(2 * WARM_UP_ROUNDS);
  expect(thread.isStarted).toBe(false);
  tenants.push("acme");
  await pass(1);
  expect(kinds()).toEqual(["tree", "timeSeries", "tree", "tree"]);
});

it("skips a round in which a client has asked", async () => {
  const { frontend, pass, kinds } = start(["acme"]);
  await frontend.counter.count(["acme"], async () => {});
  await pass(1);
  expect(kinds()).toEqual([]);
  await pass(1);
  expect(kinds()).not.toEqual([]);
});

it("ends after its rounds, even if they all fail", async () => {
  const { metastore, pass, ended } = start(["acme"]);
  metastore.failure = new Error("no leader");
  await pass(WARM_UP_ROUNDS);
  await ended;
  expect(metastore.labelQueries).toHaveLength(WARM_UP_ROUNDS);
});
