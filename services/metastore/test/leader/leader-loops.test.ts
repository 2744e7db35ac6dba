import { expect, it } from "@jest/globals";
import { UnavailableError } from "@hearth/errors";
import { FaultyObjectStore, MemoryObjectStore } from "@hearth/object-store/testing";
import { seededRandom } from "@hearth/runtime";
import { memoryLogger } from "@hearth/telemetry/testing";
import { ManualClock } from "@hearth/testing";

import { expireBlocksUntil, type RetentionLoopDeps } from "../../src/leader/retention/retention.ts";
import { planTiersUntil, type TierLoopDeps } from "../../src/leader/tier-planner.ts";
import { STATE_VERSION } from "../../src/state/command-codec.ts";
import { block, START_MS, ulidAt } from "../support/blocks.ts";
import { DeletingState } from "../support/deleting-state.ts";

const INTERVAL_MS = 60_000;
const DAY_MS = 24 * 3_600_000;

const LOOPS = {
  retention: (deps: RetentionLoopDeps, stop: AbortSignal) =>
    expireBlocksUntil(deps, { cleanupIntervalMs: INTERVAL_MS, cleanupGraceMs: 0 }, stop),
  tiers: (deps: TierLoopDeps, stop: AbortSignal) => planTiersUntil(deps, INTERVAL_MS, stop),
};

it.each([
  { loop: "retention", part: "bucket", want: { blocks: 0, jobs: 0 } },
  { loop: "retention", part: "log", want: { blocks: 0, jobs: 0 } },
  { loop: "tiers", part: "log", want: { blocks: 1, jobs: 1 } },
] as const)("the loop for $loop catches up after an outage of the $part", async ({ loop, part, want }) => {
  const run = new DeletingState();
  run.nowMs = START_MS + 3 * DAY_MS;
  run.register(block(ulidAt(START_MS, seededRandom(1)), { tenant: "acme", level: 3 }));
  const { state } = run;
  const clock = new ManualClock();
  await clock.advance(run.nowMs - clock.nowMs());
  const { events, logger } = memoryLogger();
  const error = new UnavailableError("down");
  let down: string = part;
  const plan = () => (down === "bucket" ? { error } : {});
  const propose = async (encode: (envelope: object) => Uint8Array) => {
    if (down === "log") throw error;
    return state.apply(encode({ version: STATE_VERSION, stampNanos: clock.nowNanos() }));
  };
  const deps = {
    clock,
    logger,
    objectStore: new FaultyObjectStore(new MemoryObjectStore({ clock }), { clock, plan }),
    proposer: { commandVersion: STATE_VERSION, propose },
    state: () => state,
    stateMachine: { state },
    retentionMsOf: () => DAY_MS,
    tierAgesMsOf: () => ({ "5m": DAY_MS }),
    mayCleanUp: async () => true,
    onExpired: () => {},
  } as unknown as RetentionLoopDeps & TierLoopDeps;
  const counts = () => ({ blocks: state.index.blockCount, jobs: state.compaction.jobs.count });
  const stop = new AbortController();
  const running = LOOPS[loop](deps, stop.signal);

  await clock.advance(3 * INTERVAL_MS);
  expect([counts(), events.length]).toEqual([{ blocks: 1, jobs: 0 }, 3]);
  down = "";
  await clock.advance(INTERVAL_MS);
  expect(counts()).toEqual(want);
  stop.abort();
  await Promise.allSettled([running]);
});
