import { kindOfLevel } from "@hearth/block";
import { expect, it } from "@jest/globals";
import { defaultsOf } from "@hearth/config";
import { MemoryObjectStore } from "@hearth/object-store/testing";
import { seededRandom } from "@hearth/runtime";
import { DAY_MS, HOUR_MS } from "@hearth/runtime/time-units";
import { memoryLogger } from "@hearth/telemetry/testing";
import { ManualClock } from "@hearth/testing";

import type { Decision } from "../../../src/compaction/decision.ts";
import { metastoreSettings } from "../../../src/config.ts";
import { Cutoffs } from "../../../src/leader/retention/cutoffs.ts";
import { type RetentionDeps, expireBlocks, updateCutoffs } from "../../../src/leader/retention/retention.ts";
import { block, dataset, START_MS, ulidAt } from "../../support/blocks.ts";
import { DeletingState } from "../../support/deleting-state.ts";

const MB = 1e6;
const { signal } = new AbortController();

/** A leader that cleans up once an hour. Its limit applies to every tenant. */
class Leader {
  limitMb = 0;
  clockErrorMs = 0;
  isRebuilding = false;
  readonly log = memoryLogger();
  readonly run = new DeletingState();
  readonly #random = seededRandom(1);
  readonly #deps = {
    logger: this.log.logger,
    objectStore: new MemoryObjectStore({ clock: new ManualClock() }),
    clock: { monotonicMs: () => 0, nowMs: (): number => this.run.nowMs + this.clockErrorMs },
    proposer: {
      now: () => ({ logMs: this.run.nowMs, wallMs: this.run.nowMs + this.clockErrorMs }),
      record: async (decisions: readonly Decision[]) => this.run.record(decisions),
    },
    state: () => this.run.state,
    mayCleanUp: async () => !this.isRebuilding,
    retentionBytesOf: () => this.limitMb * MB,
    retentionMsOf: () => 0,
    downsamplingAgesMsOf: () => ({}),
    overriddenTenants: () => [],
  };
  cutoffs!: Cutoffs;

  /** Returns a leader that has received 1 MB an hour for five days. */
  static async withLimit(limitMb: number): Promise<Leader> {
    const leader = new Leader();
    leader.run.nowMs = START_MS;
    leader.limitMb = limitMb;
    await leader.restart();
    await leader.after(120, () => 1);
    return leader;
  }

  get isHeld(): boolean {
    return new Map(this.cutoffs.heldCounts()).get("retention_size") !== 0;
  }

  get warnings(): unknown[] {
    return this.log.events.filter(({ level }) => level !== "info");
  }

  get oldestMs(): number {
    return this.run.state.index.tenantStats("acme")!.minTimeMs;
  }

  async restart(): Promise<void> {
    this.cutoffs = new Cutoffs(this.#deps, defaultsOf(metastoreSettings));
    await this.cutoffs.update(signal);
  }

  push(sizeMb: number, { tenant = "acme", level = 3, ageMs = 0, idAgeMs = 0 } = {}): void {
    const timeMs = this.run.nowMs - ageMs;
    const datasets = [dataset({ tenant, minTimeMs: timeMs, maxTimeMs: timeMs })];
    const fields = {
      tenant: level > 0 ? tenant : "",
      kind: kindOfLevel(level),
      datasets,
      sizeBytes: sizeMb * MB,
    };
    this.run.register(block(ulidAt(this.run.nowMs - idAgeMs, this.#random), fields));
  }

  /** Lets hours pass with the given load, and returns the size of the tenant afterwards. */
  async after(hours: number, loadMb: (hour: number) => number = () => 0): Promise<number> {
    const deps = { ...this.#deps, cutoffs: this.cutoffs } as unknown as RetentionDeps;
    for (let hour = 0; hour < hours; hour++) {
      if (loadMb(hour) > 0) this.push(loadMb(hour));
      this.run.nowMs += HOUR_MS;
      await updateCutoffs(deps, signal);
      await expireBlocks(deps, signal);
    }
    return Math.round(this.run.state.index.tenantStats("acme")!.sizeBytes / MB);
  }
}

it("removes the oldest blocks, and builds no rollups for their time again", async () => {
  const leader = await Leader.withLimit(100);
  const cutoffMs = START_MS + 20 * HOUR_MS;
  expect([await leader.after(1), leader.oldestMs, leader.cutoffs.trimmedMs("acme")]).toEqual([
    100,
    cutoffMs,
    cutoffMs,
  ]);
});

it("logs whose blocks it removes, and for which limit", async () => {
  const { log } = await Leader.withLimit(100);
  expect(log.events.at(-1)?.fields).toEqual({ blockCount: 1, tenant: "acme", limit: "retention_size" });
});

it.each<{ name: string; loadMb: (day: number, hour: number) => number }>([
  { name: "one block a day", loadMb: (_, hour) => (hour === 23 ? 24 : 0) },
  { name: "idle nights and weekends", loadMb: (day, hour) => (day % 7 < 5 && hour > 15 ? 3 : 0) },
  { name: "a load that triples", loadMb: (day) => 1 + day / 8 },
])("stays near the limit without a warning, with daily restarts and $name", async ({ loadMb }) => {
  const leader = await Leader.withLimit(100);
  const sizes: number[] = [];
  for (let day = 0; day < 17; day++) {
    await leader.restart();
    sizes.push(await leader.after(24, (hour) => loadMb(day, hour)));
  }
  expect([sizes.filter((size) => size < 96 || size > 100), leader.warnings]).toEqual([[], []]);
});

const SURPRISES: { name: string; limitMb: number; cause: (leader: Leader) => unknown }[] = [
  { name: "a first limit", limitMb: 0, cause: (leader) => (leader.limitMb = 50) },
  { name: "a lower limit", limitMb: 100, cause: (leader) => (leader.limitMb = 50) },
  { name: "a flood", limitMb: 100, cause: (leader) => leader.push(60) },
  {
    name: "a flood of old profiles",
    limitMb: 100,
    cause: (leader) => leader.push(60, { ageMs: 2 * DAY_MS }),
  },
  {
    name: "restored blocks",
    limitMb: 100,
    cause: (leader) => leader.push(70, { ageMs: 2 * DAY_MS, idAgeMs: 2 * DAY_MS }),
  },
];

it.each(SURPRISES)("waits one day after $name, and warns once", async ({ limitMb, cause }) => {
  const leader = await Leader.withLimit(limitMb);
  const { oldestMs } = leader;
  cause(leader);
  await leader.after(24, () => 1);
  expect([leader.oldestMs, leader.isHeld]).toEqual([oldestMs, true]);
  expect(await leader.after(1, () => 1)).toBeLessThanOrEqual(leader.limitMb);
  expect(await leader.after(100, () => 1)).toBe(leader.limitMb);
  expect(leader.warnings).toMatchObject([{ level: "warn", fields: { held: "retention_size/acme" } }]);
});

it.each(SURPRISES)(
  "loses nothing if the limit is raised within a day of $name",
  async ({ limitMb, cause }) => {
    const leader = await Leader.withLimit(limitMb);
    const { oldestMs } = leader;
    cause(leader);
    await leader.after(12);
    await leader.restart();
    await leader.after(11);
    leader.limitMb = 200;
    await leader.after(48);
    expect([leader.oldestMs, leader.isHeld]).toEqual([oldestMs, false]);
  },
);

it("holds a flood that comes in small steps, but only once", async () => {
  const leader = await Leader.withLimit(100);
  await leader.after(24, () => 8);
  expect(leader.oldestMs).toBeLessThan(START_MS + 60 * HOUR_MS);
  expect([await leader.after(100, () => 8), leader.warnings.length]).toEqual([25 * 8, 1]);
});

it("gives a second mistake a day of its own", async () => {
  const leader = await Leader.withLimit(100);
  leader.limitMb = 90;
  await leader.after(23);
  leader.limitMb = 9;
  expect([await leader.after(24), await leader.after(1)]).toEqual([100, 9]);
});

it.each([0, HOUR_MS, 365 * DAY_MS])(
  "keeps the last day with a clock that is %d ms ahead",
  async (errorMs) => {
    const leader = await Leader.withLimit(1);
    leader.clockErrorMs = errorMs;
    expect([24, 25]).toContain(await leader.after(20, () => 1));
  },
);

it("counts neither segments nor other tenants", async () => {
  const leader = await Leader.withLimit(100);
  leader.push(500, { level: 0 });
  leader.push(90, { tenant: "globex", ageMs: 30 * DAY_MS });
  expect([await leader.after(48), leader.run.state.index.blockCount]).toEqual([100, 102]);
});

it("removes nothing once a rebuild has begun", async () => {
  const leader = await Leader.withLimit(100);
  leader.isRebuilding = true;
  expect(await leader.after(3, () => 1)).toBe(103);
});
