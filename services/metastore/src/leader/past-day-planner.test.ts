import { DOWNSAMPLED_KINDS, kindOfLevel } from "@hearth/block";
import { describe, expect, it } from "@jest/globals";
import { seededRandom } from "@hearth/runtime";
import { DAY_MS } from "@hearth/runtime/time-units";
import { STATE_VERSION } from "../state/command-codec.ts";
import { MetastoreState } from "../state/metastore-state.ts";
import {
  type PastDayDeps,
  dailyRuleOf,
  planPastDays,
  downsamplingCutoffsOf,
  LATE_DATA_MS,
} from "./past-day-planner.ts";
import { block, START_MS, ulidAt, encodeAddBlocks } from "../../test/support/blocks.ts";
import { applyDecisions } from "../../test/support/planned-commands.ts";
import type { Decision } from "../compaction/decision.ts";
import type { DownsamplingAges } from "../compaction/compaction-settings.ts";

const LIMITS = { maxDatasetBytes: 1_000, maxBlockBytes: 2_000, minBlocks: 4 };
const { signal } = new AbortController();

/** Returns the cutoffs of a leader that holds nothing back. */
function cutoffsAt(nowMs: number, downsamplingAgesMsOf: DownsamplingAges): PastDayDeps["cutoffs"] {
  return {
    beforeMs(rule, tenant = "") {
      const ageMs = downsamplingAgesMsOf(tenant)[rule === "compaction_downsample_5m_after" ? "5m" : "1h"];
      return ageMs ? Math.max(0, nowMs - ageMs) : 0;
    },
  };
}

describe("the cutoffs for sums", () => {
  const ages: Record<string, Record<string, number>> = {
    acme: { "5m": DAY_MS, "1h": 30 * DAY_MS },
    globex: { "5m": 0, "1h": 2 * DAY_MS },
    umbrella: { "5m": 0, "1h": 0 },
  };
  const downsamplingAgesMsOf: DownsamplingAges = (tenant) => ages[tenant] ?? {};

  it("exist per tenant and resolution, and leave time for late data", () => {
    const settleMs = LATE_DATA_MS;
    const nowMs = START_MS + settleMs;
    expect(
      downsamplingCutoffsOf(
        ["acme", "globex", "umbrella", "other"],
        cutoffsAt(nowMs, downsamplingAgesMsOf),
        settleMs,
      ),
    ).toEqual([
      { tenant: "acme", kind: DOWNSAMPLED_KINDS[0]!, beforeMs: START_MS - DAY_MS },
      { tenant: "acme", kind: DOWNSAMPLED_KINDS[1]!, beforeMs: START_MS - 30 * DAY_MS },
      { tenant: "globex", kind: DOWNSAMPLED_KINDS[1]!, beforeMs: START_MS - 2 * DAY_MS },
    ]);
  });

  it("do not reach back before 1970", () => {
    expect(
      downsamplingCutoffsOf(["acme"], cutoffsAt(DAY_MS + 1, downsamplingAgesMsOf), LATE_DATA_MS),
    ).toEqual([]);
  });
});

describe("the days for daily compaction", () => {
  it("ended within the last two days, and leave time for late data", () => {
    expect(dailyRuleOf({ nowMs: START_MS + LATE_DATA_MS, settleMs: LATE_DATA_MS }, LIMITS)).toMatchObject({
      sinceMs: START_MS - 2 * DAY_MS,
      beforeMs: START_MS,
      ...LIMITS,
    });
  });

  it.each([
    ["before the first two days of 1970", DAY_MS, 1_000],
    ["without a size limit", START_MS, 0],
  ])("do not exist %s", (_, nowMs, maxDatasetBytes) => {
    expect(dailyRuleOf({ nowMs, settleMs: 0 }, { ...LIMITS, maxDatasetBytes })).toBeUndefined();
  });
});

describe("the planner of past days", () => {
  function bench({ days = 3, age = DAY_MS, dailyDatasetBytes = 0 } = {}) {
    const state = new MetastoreState();
    const stampNanos = BigInt(START_MS + days * DAY_MS) * 1_000_000n;
    const random = seededRandom(4);
    const blocks = [1, 2].map((shard) =>
      block(ulidAt(START_MS, random), { tenant: "acme", kind: kindOfLevel(3), shard }),
    );
    state.apply(encodeAddBlocks(blocks, { version: STATE_VERSION, stampNanos }));
    let proposals = 0;
    const record = async (decisions: readonly Decision[]) => {
      proposals++;
      return applyDecisions(state, decisions, state.now);
    };
    const deps = {
      proposer: { record, now: () => state.now },
      state: () => state,
      cutoffs: cutoffsAt(state.now.wallMs, () => ({ "5m": age })),
      dailyDatasetBytes,
    };
    return { state, plan: () => planPastDays(deps, signal), proposals: () => proposals };
  }

  it("creates the jobs that are due, once", async () => {
    const { plan, proposals, state } = bench();
    expect(await plan()).toEqual({ jobCount: 2, isComplete: true });
    expect(await plan()).toEqual({ jobCount: 0, isComplete: true });
    expect([proposals(), state.compaction.jobs.count]).toEqual([1, 2]);
  });

  it.each([
    ["no tenant uses downsampling", { age: 0 }],
    ["there are too few blocks for daily compaction", { age: 0, dailyDatasetBytes: 1_000 }],
    ["no data is old enough", { days: 1 }],
  ])("proposes nothing while %s", async (_, sketch) => {
    const { plan, proposals } = bench(sketch);
    expect(await plan()).toEqual({ jobCount: 0, isComplete: true });
    expect(proposals()).toBe(0);
  });
});
