import { DOWNSAMPLED_KINDS, kindOfLevel } from "@hearth/block";
import { describe, expect, it } from "@jest/globals";
import { seededRandom } from "@hearth/runtime";
import { DAY_MS } from "@hearth/runtime/time-units";
import { STATE_VERSION } from "../state/command-codec.ts";
import { MetastoreState } from "../state/metastore-state.ts";
import { type TierDeps, gatherRuleOf, planTiers, tierCutoffsOf, TIER_SETTLE_MS } from "./tier-planner.ts";
import { block, START_MS, ulidAt, encodeAddBlocks } from "../../test/support/blocks.ts";
import { applyDecisions } from "../../test/support/planned-commands.ts";
import type { Decision } from "../compaction/decision.ts";
import type { TierAges } from "../compaction/tier-plan.ts";

const LIMITS = { maxDatasetBytes: 1_000, maxBlockBytes: 2_000, minBlocks: 4 };
const { signal } = new AbortController();

/** Returns the cutoffs of a leader that holds nothing back. */
function cutoffsAt(nowMs: number, tierAgesMsOf: TierAges): TierDeps["cutoffs"] {
  return {
    beforeMs(rule, tenant = "") {
      const ageMs = tierAgesMsOf(tenant)[rule === "compaction_downsample_5m_after" ? "5m" : "1h"];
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
  const tierAgesMsOf: TierAges = (tenant) => ages[tenant] ?? {};

  it("exist per tenant and tier, and leave time for late data", () => {
    const settleMs = TIER_SETTLE_MS;
    const nowMs = START_MS + settleMs;
    expect(
      tierCutoffsOf(["acme", "globex", "umbrella", "other"], cutoffsAt(nowMs, tierAgesMsOf), settleMs),
    ).toEqual([
      { tenant: "acme", kind: DOWNSAMPLED_KINDS[0]!, beforeMs: START_MS - DAY_MS },
      { tenant: "acme", kind: DOWNSAMPLED_KINDS[1]!, beforeMs: START_MS - 30 * DAY_MS },
      { tenant: "globex", kind: DOWNSAMPLED_KINDS[1]!, beforeMs: START_MS - 2 * DAY_MS },
    ]);
  });

  it("do not reach back before 1970", () => {
    expect(tierCutoffsOf(["acme"], cutoffsAt(DAY_MS + 1, tierAgesMsOf), TIER_SETTLE_MS)).toEqual([]);
  });
});

describe("the days to gather", () => {
  it("ended within the last two days, and leave time for late data", () => {
    expect(
      gatherRuleOf({ nowMs: START_MS + TIER_SETTLE_MS, settleMs: TIER_SETTLE_MS }, LIMITS),
    ).toMatchObject({
      sinceMs: START_MS - 2 * DAY_MS,
      beforeMs: START_MS,
      ...LIMITS,
    });
  });

  it.each([
    ["before the first two days of 1970", DAY_MS, 1_000],
    ["without a size limit", START_MS, 0],
  ])("do not exist %s", (_, nowMs, maxDatasetBytes) => {
    expect(gatherRuleOf({ nowMs, settleMs: 0 }, { ...LIMITS, maxDatasetBytes })).toBeUndefined();
  });
});

describe("the tier planner", () => {
  function bench({ days = 3, age = DAY_MS, gatherDatasetBytes = 0 } = {}) {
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
      gatherDatasetBytes,
    };
    return { state, plan: () => planTiers(deps, signal), proposals: () => proposals };
  }

  it("creates the jobs that are due, once", async () => {
    const { plan, proposals, state } = bench();
    expect(await plan()).toEqual({ jobCount: 2, isComplete: true });
    expect(await plan()).toEqual({ jobCount: 0, isComplete: true });
    expect([proposals(), state.compaction.jobs.count]).toEqual([1, 2]);
  });

  it.each([
    ["no tenant uses tiers", { age: 0 }],
    ["there are too few blocks to gather", { age: 0, gatherDatasetBytes: 1_000 }],
    ["no data is old enough", { days: 1 }],
  ])("proposes nothing while %s", async (_, sketch) => {
    const { plan, proposals } = bench(sketch);
    expect(await plan()).toEqual({ jobCount: 0, isComplete: true });
    expect(proposals()).toBe(0);
  });
});
