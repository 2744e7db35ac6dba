import { describe, expect, it, jest } from "@jest/globals";
import { METASTORE_RETENTION_KEY, ObjectNotFoundError } from "@hearth/object-store";
import { MemoryObjectStore } from "@hearth/object-store/testing";
import { DAY_MS, HOUR_MS } from "@hearth/runtime/time-units";
import { memoryLogger } from "@hearth/telemetry/testing";
import { ManualClock } from "@hearth/testing";

import { Cutoffs, type Rule } from "./cutoffs.ts";
import { START_MS } from "../../../test/support/blocks.ts";

const SETTINGS = [
  "retention_period",
  "compaction_downsample_5m_after",
  "compaction_downsample_1h_after",
  "orphan_grace_period",
  "deletion_keep_period",
] as const;
const { signal } = new AbortController();

/** Simulates a leader whose bucket outlasts restarts. Every period is 30 days unless it is set. */
class Leader {
  logMs = 0;
  clockErrorMs = 0;
  graceMs = 0;
  readonly days: Partial<Record<Rule, number>> = {};
  /** The retention periods of single tenants, in days. */
  readonly overrides = new Map<string, number>();
  readonly log = memoryLogger();
  readonly bucket = new MemoryObjectStore({ clock: new ManualClock() });
  cutoffs = this.#newCutoffs();

  get held(): string[] {
    return this.cutoffs.heldCounts().flatMap(([rule, count]) => (count > 0 ? [rule] : []));
  }

  restart(): void {
    this.cutoffs = this.#newCutoffs();
  }

  /** Updates the cutoffs later, and returns the true age in days at which a rule applies. */
  async after(hours: number, rule: Rule = "retention_period", tenant = "acme"): Promise<number> {
    this.logMs += hours * HOUR_MS;
    await this.cutoffs.update(signal);
    if (rule === "orphan_grace_period" || rule === "deletion_keep_period")
      return this.cutoffs.waitMs(rule) / DAY_MS;
    const beforeMs = this.cutoffs.beforeMs(rule, tenant);
    return beforeMs === 0 ? Infinity : (START_MS + this.logMs - beforeMs) / DAY_MS;
  }

  #newCutoffs(): Cutoffs {
    const msOf = (rule: Rule, tenant = ""): number =>
      (this.overrides.get(tenant) ?? this.days[rule] ?? 30) * DAY_MS;
    return new Cutoffs(
      {
        objectStore: this.bucket,
        logger: this.log.logger,
        proposer: { now: () => ({ logMs: this.logMs, wallMs: START_MS + this.logMs + this.clockErrorMs }) },
        retentionMsOf: (tenant) => msOf("retention_period", tenant),
        downsamplingAgesMsOf: () => ({
          "5m": msOf("compaction_downsample_5m_after"),
          "1h": msOf("compaction_downsample_1h_after"),
        }),
        overriddenTenants: () => this.overrides.keys(),
      },
      {
        cleanupGraceMs: this.graceMs,
        orphanGraceMs: msOf("orphan_grace_period"),
        deletionKeepMs: msOf("deletion_keep_period"),
      },
    );
  }
}

describe.each(SETTINGS)("a value of %s that is much shorter after a restart", (rule) => {
  async function shortened(): Promise<Leader> {
    const leader = new Leader();
    expect(await leader.after(0, rule)).toBe(30);
    leader.days[rule] = 1;
    leader.restart();
    expect(await leader.after(0, rule)).toBe(30);
    return leader;
  }

  it("takes effect after a day, is counted until then, and is logged once", async () => {
    const leader = await shortened();
    expect([await leader.after(23, rule), leader.held]).toEqual([30, [rule]]);
    expect([await leader.after(1, rule), leader.held]).toEqual([1, []]);
    expect(leader.log.events).toMatchObject([{ level: "warn", fields: { held: rule } }]);
  });

  it("waits a day even if it comes with an older index, whose log time is earlier", async () => {
    const leader = new Leader();
    await leader.after(100 * 24, rule);
    [leader.clockErrorMs, leader.logMs] = [leader.logMs, 0];
    leader.days[rule] = 1;
    leader.restart();
    const before = await leader.after(0, rule);
    expect([await leader.after(23, rule), await leader.after(1, rule)]).toEqual([before, before - 29]);
  });

  it("does not take effect if it is corrected in time", async () => {
    const leader = await shortened();
    leader.days[rule] = 30;
    leader.restart();
    expect([await leader.after(1, rule), await leader.after(24, rule), leader.held]).toEqual([30, 30, []]);
  });
});

describe("the cutoff for retention", () => {
  it.each([
    { name: "is set per tenant, and includes the grace period", days: 1, want: 1.5 },
    { name: "keeps everything if the period is 0", days: 0, want: Infinity },
    { name: "keeps everything if the period reaches back before 1970", days: 36_500, want: Infinity },
  ])("$name", async ({ days, want }) => {
    const leader = new Leader();
    leader.graceMs = 12 * HOUR_MS;
    leader.overrides.set("acme", days);
    leader.restart();
    expect([await leader.after(0), await leader.after(0, "retention_period", "other")]).toEqual([want, 30.5]);
  });

  it.each<{ name: string; change: (leader: Leader) => unknown; tenant?: string; want: number[] }>([
    {
      name: "a new override",
      change: (leader) => leader.overrides.set("other", 1),
      tenant: "other",
      want: [30, 30, 1],
    },
    { name: "a lost override", change: (leader) => leader.overrides.clear(), want: [90, 90, 30] },
    {
      name: "a jump of the clock",
      change: (leader) => (leader.clockErrorMs = 80 * DAY_MS),
      want: [90, 90, 10],
    },
    {
      name: "corruption of its record",
      change: ({ bucket }) => bucket.put(METASTORE_RETENTION_KEY, Buffer.from('{"acme": 5}'), {}, signal),
      want: [Infinity, Infinity, 90],
    },
  ])("waits a day after $name", async ({ change, tenant, want }) => {
    const leader = new Leader();
    leader.overrides.set("acme", 90);
    await leader.after(0);
    await change(leader);
    const after = (hours: number) => leader.after(hours, "retention_period", tenant);
    expect([await after(0), await after(23), await after(1)]).toEqual(want);
  });

  it("follows a clock that is corrected at once, even before the next update", async () => {
    const leader = new Leader();
    leader.clockErrorMs = 365 * DAY_MS;
    await leader.after(0);
    leader.clockErrorMs = 0;
    expect(leader.cutoffs.beforeMs("retention_period")).toBe(START_MS - 30 * DAY_MS);
    expect([await leader.after(1), leader.held]).toEqual([30, []]);
  });

  it("does not start over after one wrong response that its record does not exist", async () => {
    const leader = new Leader();
    await leader.after(0);
    leader.days.retention_period = 1;
    jest.spyOn(leader.bucket, "get").mockRejectedValueOnce(new ObjectNotFoundError(METASTORE_RETENTION_KEY));
    await expect(leader.after(0)).rejects.toThrow(METASTORE_RETENTION_KEY);
    expect(await leader.after(0)).toBe(30);
  });
});

it("no rule applies before the cutoffs have been saved", () => {
  const { cutoffs } = new Leader();
  expect([
    cutoffs.beforeMs("clock"),
    cutoffs.beforeMs("retention_period"),
    cutoffs.waitMs("orphan_grace_period"),
  ]).toEqual([0, 0, Number.MAX_SAFE_INTEGER]);
});
