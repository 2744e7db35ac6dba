import { kindOfLevel } from "@hearth/block";
import { expect, it } from "@jest/globals";
import { defaultsOf } from "@hearth/config";
import { MetricRegistry } from "@hearth/telemetry";
import { UnavailableError } from "@hearth/errors";
import { FaultyObjectStore, MemoryObjectStore } from "@hearth/object-store/testing";
import { TaskGroup, seededRandom } from "@hearth/runtime";
import { DAY_MS } from "@hearth/runtime/time-units";
import { memoryLogger } from "@hearth/telemetry/testing";
import { ManualClock } from "@hearth/testing";

import { block, START_MS, ulidAt } from "../../test/support/blocks.ts";
import { DeletingState } from "../../test/support/deleting-state.ts";
import type { Decision } from "../compaction/decision.ts";
import { metastoreSettings } from "../config.ts";
import { type LeaderLoopDeps, startLeaderLoops } from "./leader-loops.ts";
import { Cutoffs } from "./retention/cutoffs.ts";
import { metastoreMetrics } from "../metrics/metrics.ts";

const INTERVAL_MS = 60_000;

it.each([
  { loop: "retention", part: "bucket", want: { blocks: 0, jobs: 0 } },
  { loop: "retention", part: "log", want: { blocks: 0, jobs: 0 } },
  { loop: "past days", part: "bucket", want: { blocks: 1, jobs: 1 } },
  { loop: "past days", part: "log", want: { blocks: 1, jobs: 1 } },
] as const)("the loop for $loop catches up after an outage of the $part", async ({ loop, part, want }) => {
  const run = new DeletingState();
  run.nowMs = START_MS + 3 * DAY_MS;
  run.register(block(ulidAt(START_MS, seededRandom(1)), { tenant: "acme", kind: kindOfLevel(3) }));
  const { state } = run;
  const clock = new ManualClock();
  await clock.advance(run.nowMs - clock.nowMs());
  const { events, logger } = memoryLogger();
  const error = new UnavailableError("down");
  let down: string = part;
  const plan = () => (down === "bucket" ? { error } : {});
  const record = async (decisions: readonly Decision[]) => {
    if (down === "log") throw error;
    return run.record(decisions);
  };
  const shared = {
    logger,
    objectStore: new FaultyObjectStore(new MemoryObjectStore({ clock }), { clock, plan }),
    proposer: { now: () => run.now, record },
    retentionMsOf: () => (loop === "retention" ? DAY_MS : 0),
    downsamplingAgesMsOf: () => ({ "5m": DAY_MS }),
    overriddenTenants: () => [],
  };
  const settings = { ...defaultsOf(metastoreSettings), cleanupIntervalMs: INTERVAL_MS, cleanupGraceMs: 0 };
  const deps = {
    ...shared,
    clock,
    random: seededRandom(1),
    stateMachine: { state },
    metrics: metastoreMetrics(new MetricRegistry()),
    cutoffs: new Cutoffs(shared, settings),
    leadsCurrentNodes: () => true,
    mayCleanUp: async () => true,
  } as unknown as LeaderLoopDeps;
  const counts = () => ({ blocks: state.index.blockCount, jobs: state.compaction.jobs.count });
  const failedTasks: string[] = [];
  const tasks = new TaskGroup((name) => void failedTasks.push(name));
  startLeaderLoops(tasks, deps, settings);

  await clock.advance(3 * INTERVAL_MS);
  const warnings = events.filter(({ message }) => message.includes("planning past days failed"));
  expect([counts(), warnings.length]).toEqual([{ blocks: 1, jobs: 0 }, 3]);
  down = "";
  await clock.advance(INTERVAL_MS);
  expect([counts(), failedTasks]).toEqual([want, []]);
  await tasks.stop();
});
