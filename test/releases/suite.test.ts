import { readFileSync } from "node:fs";
import { join } from "node:path";

import { create } from "@bufbuild/protobuf";
import { describe, expect, it } from "@jest/globals";

import { ChangeEventSchema } from "@hearth/proto/hearth/v1";

import { judge, planCases, summarize, type Case, type Outcome } from "./cases.ts";
import { applyChange, sourceDirOf } from "./deployment.ts";
import { planRuns, SERVICES, SETS } from "./plan.ts";
import { looped, SIDE_MS, type Clip } from "./replay.ts";
import { GIN } from "./services/gin.ts";

describe("the plan", () => {
  it("evaluates 16 regressions, 40 pairs of unchanged runs and 8 shifts in traffic", () => {
    const cases = SERVICES.flatMap((service) => planCases(planRuns(service, "evaluation")));
    const { regression, unchanged, mix } = Object.groupBy(cases, ({ kind }) => kind);
    expect([regression?.length, unchanged?.length, mix?.length]).toEqual([16, 40, 8]);
  });

  it("gives every run of every set its own seed", () => {
    const seeds = SETS.flatMap((set) => SERVICES.flatMap((service) => planRuns(service, set))).map(
      ({ seed }) => seed,
    );
    expect(new Set(seeds).size).toBe(seeds.length);
  });

  it("has no cases while no unchanged run is recorded", () => {
    expect(planCases(planRuns(GIN, "tuning").filter(({ kind }) => kind !== "unchanged"))).toEqual([]);
  });

  it.each(SERVICES)("has changes that apply to the sources of $name", (service) => {
    const changes = planRuns(service, "evaluation").flatMap(({ change }) => change ?? []);
    for (const change of changes) {
      const source = readFileSync(join(sourceDirOf(service), change.file), "utf8");
      expect(source).toContain(`${change.functionName}(`);
      expect(applyChange(source, change)).toContain(change.after);
    }
  });
});

describe("looping", () => {
  it("fills a side with each pod's uploads, in order and without gaps", () => {
    const clip = (pod: string, startMs: number, durationMs: number): Clip => ({
      pod,
      startMs,
      durationMs,
      request: () => ({ path: "", body: "" }),
    });
    const side = looped([clip("a", 5000, 20_000), clip("b", 7000, 70_000), clip("a", 25_000, 10_000)]);
    const offsets = (pod: string) =>
      side.filter((timed) => timed.clip.pod === pod).map(({ offsetMs }) => offsetMs);
    expect(offsets("a").slice(0, 5)).toEqual([0, 20_000, 30_000, 50_000, 60_000]);
    expect(offsets("a").at(-1)).toBe(SIDE_MS - 10_000);
    expect(offsets("b")).toHaveLength(Math.ceil(SIDE_MS / 70_000));
  });
});

describe("judging", () => {
  const regression = planCases(planRuns(GIN, "evaluation")).find(
    ({ after }) => after.name === "more-work",
  ) as Case;

  it.each([
    { name: "the changed function first", causes: ["a/b.(*T).snap"], hasRelease: true, want: true },
    {
      name: "the changed function second",
      causes: ["a/b.fold", "a/b.(*T).snap"],
      hasRelease: true,
      want: false,
    },
    { name: "a longer name", causes: ["a/b.unsnap"], hasRelease: true, want: false },
    { name: "no release", causes: ["a/b.(*T).snap"], hasRelease: false, want: false },
  ])("an event with $name finds the regression: $want", ({ causes, hasRelease, want }) => {
    const event = create(ChangeEventSchema, {
      ...(hasRelease ? { release: { version: "2.0.0" } } : {}),
      finding: { causes: causes.map((functionName) => ({ functionName })) },
    });
    expect(judge(regression, { events: [event] }).namesFunction).toBe(want);
  });

  it.each([
    { found: 14, alarms: 4, want: true },
    { found: 13, alarms: 0, want: false },
    { found: 16, alarms: 5, want: false },
  ])("$found found and $alarms alarms meet the goals: $want", ({ found, alarms, want }) => {
    const outcomes = (kind: Case["kind"], length: number, count: number): Outcome[] =>
      Array.from({ length }, (_, index) => ({ kind, isAlarm: index < count, namesFunction: index < count }));
    const all = [
      ...outcomes("regression", 16, found),
      ...outcomes("unchanged", 40, alarms),
      ...outcomes("mix", 8, 8),
    ];
    expect(summarize(all).meetsGoals).toBe(want);
  });
});
