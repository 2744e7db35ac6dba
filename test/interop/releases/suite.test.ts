import { readFileSync } from "node:fs";
import { join } from "node:path";

import { create } from "@bufbuild/protobuf";
import { describe, expect, it } from "@jest/globals";

import { ServiceChangesSchema } from "@hearth/proto/hearth/v1";

import { isRight, classify, planCases, summarize, type Case, type Outcome } from "./cases.ts";
import { applyChange, sourceDirOf } from "./deployment.ts";
import { hasDoubleLoad, planRuns, SERVICES, SETS } from "./plan.ts";
import { looped, SIDE_MS, type Clip } from "./replay.ts";
import { GIN } from "./services/gin.ts";
import { sideOf } from "./upload-clips.ts";

describe("the plan", () => {
  it("evaluates 16 regressions, 40 pairs of unchanged runs and 8 shifts in traffic", () => {
    const cases = SERVICES.flatMap((service) => planCases(planRuns(service, "evaluation")));
    const { regression, unchanged, mix } = Object.groupBy(cases, ({ kind }) => kind);
    expect([regression?.length, unchanged?.length, mix?.length]).toEqual([16, 40, 8]);
  });

  it("doubles the load in 8 pairs of unchanged runs, and in no other case", () => {
    const cases = SERVICES.flatMap((service) => planCases(planRuns(service, "evaluation")));
    const doubling = cases.filter(({ after }) => hasDoubleLoad(after));
    expect(doubling.map(({ kind, before }) => [kind, before.loadFactor])).toEqual(
      Array.from({ length: 8 }, () => ["unchanged", 1]),
    );
    expect(cases.filter(({ kind, before }) => kind !== "unchanged" && hasDoubleLoad(before))).toEqual([]);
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
  const clip = (pod: string, startMs: number, durationMs: number): Clip => ({
    pod,
    startMs,
    durationMs,
    request: () => ({ path: "", body: "" }),
  });

  it("fills a side with each pod's uploads, in order and without gaps", () => {
    const side = looped([clip("a", 5000, 20_000), clip("b", 7000, 70_000), clip("a", 25_000, 10_000)]);
    const offsets = (pod: string) =>
      side.filter((timed) => timed.clip.pod === pod).map(({ offsetMs }) => offsetMs);
    expect(offsets("a").slice(0, 5)).toEqual([0, 20_000, 30_000, 50_000, 60_000]);
    expect(offsets("a").at(-1)).toBe(SIDE_MS - 10_000);
    expect(offsets("b")).toHaveLength(Math.ceil(SIDE_MS / 70_000));
  });

  it.each([
    { type: "cpu", want: [0, 10_000, 20_000] },
    { type: "delay", want: [0, 10_000, 20_000] },
    { type: "inuse_space", want: [0, SIDE_MS / 2] },
    { type: "goroutine", want: [0, SIDE_MS / 2] },
  ])("places profiles of $type without regard to other types", ({ type, want }) => {
    const own = [clip("a", 5000, 10_000), clip("a", 15_000, 10_000)].map((one) => ({
      ...one,
      sampleTypes: [type],
    }));
    const side = sideOf([{ ...clip("a", 0, 40_000), sampleTypes: ["other"] }, ...own]);
    const offsets = side.filter((timed) => timed.clip.startMs > 0).map(({ offsetMs }) => offsetMs);
    expect(offsets.slice(0, 3)).toEqual(want);
  });
});

describe("classification", () => {
  const entry = (profileTypeId: string, causes: string[], hasRelease = true) =>
    create(ServiceChangesSchema, {
      profileTypeId,
      events: [
        {
          ...(hasRelease ? { release: { version: "2.0.0" } } : {}),
          finding: { causes: causes.map((functionName) => ({ functionName })) },
        },
      ],
    });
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
    expect(classify(regression, [entry("cpu", causes, hasRelease)], "cpu").namesFunction).toBe(want);
  });

  it("does not count a regression that only another type names", () => {
    const listed = [entry("wall", ["a/b.(*T).snap"]), entry("cpu", [], false)];
    expect(classify(regression, listed, "cpu").namesFunction).toBe(false);
  });

  it("counts an alarm in any type against a pair of unchanged runs", () => {
    const pair = planCases(planRuns(GIN, "evaluation")).find(({ kind }) => kind === "unchanged") as Case;
    const outcome = classify(pair, [entry("cpu", [], false), entry("mutex", ["a/b.fold"])], "cpu");
    expect([outcome.alarmTypes, isRight(outcome)]).toEqual([["mutex"], false]);
  });

  it.each([
    { found: 14, alarms: 2, want: true },
    { found: 13, alarms: 0, want: false },
    { found: 16, alarms: 3, want: false },
  ])("$found found and $alarms alarms meet the goals: $want", ({ found, alarms, want }) => {
    const outcomes = (kind: Case["kind"], length: number, count: number): Outcome[] =>
      Array.from({ length }, (_, index) => ({
        kind,
        doublesLoad: false,
        alarmTypes: index < count ? ["cpu"] : [],
        namesFunction: index < count,
      }));
    const all = [
      ...outcomes("regression", 16, found),
      ...outcomes("unchanged", 40, alarms),
      ...outcomes("mix", 8, 8),
    ];
    expect(summarize(all).meetsGoals).toBe(want);
  });
});
