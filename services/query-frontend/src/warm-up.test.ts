import { noopLogger } from "@hearth/telemetry";
import { expect, it } from "@jest/globals";

import { testFrontend } from "../test/fakes.ts";
import { WARM_UP_PAUSE_MS, WARM_UP_ROUNDS, warmUp } from "./warm-up.ts";

const CPU = "process_cpu:cpu:nanoseconds:cpu:nanoseconds";

/** Starts a warm-up, and waits for its first pause. */
async function start(tenants: string[]) {
  const test = testFrontend();
  test.metastore.labelSets = [{ __profile_type__: CPU, service_name: 'the "shop"' }];
  const thread = { isStarted: false };
  const deps = {
    tenants: async () => tenants,
    startThread: async () => void (thread.isStarted = true),
    logger: noopLogger,
  };
  const nextPause = () => test.clock.nextSleepMs((ms) => ms === WARM_UP_PAUSE_MS);
  const firstPause = nextPause();
  const ended = warmUp(test.frontend, deps, new AbortController().signal);
  const pass = async (rounds: number): Promise<void> => {
    for (let round = 0; round < rounds; round++) {
      const next = nextPause();
      await test.clock.advance(WARM_UP_PAUSE_MS);
      await Promise.race([next, ended]);
    }
  };
  const kinds = () => test.backend.requests.map(({ queries }) => queries?.[0]?.query?.case);
  await firstPause;
  return { ...test, thread, ended, pass, kinds };
}

it("waits for a profile, and then asks for a flame graph, a chart and a diff", async () => {
  const tenants: string[] = [];
  const { thread, pass, kinds } = await start(tenants);
  await pass(2 * WARM_UP_ROUNDS);
  expect(thread.isStarted).toBe(false);
  tenants.push("acme");
  await pass(1);
  expect(kinds()).toEqual(["tree", "timeSeries", "tree", "tree"]);
});

it("begins at once after a restart", async () => {
  const { kinds } = await start(["acme"]);
  expect(kinds()).toHaveLength(4);
});

it("skips a round in which a client has asked", async () => {
  const { frontend, pass, kinds } = await start(["acme"]);
  await frontend.counter.count(["acme"], async () => {});
  await pass(1);
  expect(kinds()).toHaveLength(4);
  await pass(1);
  expect(kinds()).toHaveLength(8);
});

it("skips all rounds during a client's long query", async () => {
  const { frontend, pass, kinds } = await start(["acme"]);
  const longQuery = Promise.withResolvers<void>();
  const counted = frontend.counter.count(["acme"], () => longQuery.promise);
  await pass(WARM_UP_ROUNDS - 1);
  expect(kinds()).toHaveLength(4);
  longQuery.resolve();
  await counted;
});

it("ends after its rounds, even if they fail", async () => {
  const { metastore, pass, ended } = await start(["acme"]);
  metastore.failure = new Error("no leader");
  const earlierCount = metastore.labelQueries.length;
  await pass(WARM_UP_ROUNDS - 1);
  await ended;
  expect(metastore.labelQueries).toHaveLength(earlierCount + WARM_UP_ROUNDS - 1);
});
