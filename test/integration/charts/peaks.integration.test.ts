import type { PeakExplanation } from "@hearth/findings";
import { renderText } from "@hearth/reports";
import { fieldsOf, PEAK_NOTES } from "@hearth/reports/text/change-explanation";
import type { RowSketch } from "@hearth/testing";
import { describe, expect, it } from "@jest/globals";

import { CPU, every, HEAP } from "./fleet.ts";
import { ORIGIN_MS, requestOf, worldOf } from "./views.ts";

/** Has the cores or gigabytes of some stacks, which share their labels. */
interface Work {
  readonly costs: Readonly<Record<string, number>>;
  readonly labels?: Readonly<Record<string, string>>;
}

type Minutes = readonly [number, number];

const STYLE = { words: String, function: String, value: String, location: String };

/** Stores 40 minutes of profiles, and returns the questions about them. Times are in minutes. */
async function fleetOf(type: string, podCount: number, at: (minute: number, pod: number) => Work[]) {
  const rows = every(30, 0, 2400).flatMap((second) =>
    every(1, 0, podCount).flatMap((pod) =>
      at(second / 60, pod).map(({ costs, labels }): RowSketch => ({
        id: 100 * second + pod,
        timeMs: ORIGIN_MS + 1000 * second,
        durationMs: type === HEAP ? 0 : 30_000,
        labels: {
          __profile_type__: type,
          service_name: "shop",
          pod: `p${pod}`,
          zone: `z${pod % 2}`,
          ...labels,
        },
        samples: Object.entries(costs).map(([name, cost]) => [
          `main.main;main.${name}`,
          BigInt(Math.round(cost * (type === HEAP ? 1e9 : 30e9))),
        ]),
      })),
    ),
  );
  const { analysis } = await worldOf(rows, "segments");
  const during = (from: number, to: number) =>
    requestOf(type, { startMs: ORIGIN_MS + 60_000 * from, endMs: ORIGIN_MS + 60_000 * to });
  return {
    /** Returns the fields in one line. */
    async explain(window?: Minutes, labelSelector = "{}", baseline?: Minutes) {
      const [peak, before] = [window, baseline].map((minutes) => minutes && during(...minutes));
      const response = await analysis.explainPeak({
        ...during(0, 40),
        labelSelector,
        ...(peak && { windowStart: peak.start, windowEnd: peak.end }),
        ...(before && { baselineStart: before.start, baselineEnd: before.end }),
      });
      const { outcome, explanation } = response as unknown as PeakExplanation;
      return [
        ...(explanation ? fieldsOf(explanation) : []).map(({ parts }) => renderText(parts, STYLE)),
        PEAK_NOTES[outcome],
      ]
        .filter(Boolean)
        .join(" | ");
    },
    async compare(a: string, b: string, isAgainstPeers = false) {
      const [older, newer] = [a, b].map((labelSelector) => ({ ...during(20, 40), labelSelector }));
      return await analysis.compareProfiles({ profileTypeId: type, a: older!, b: newer!, isAgainstPeers });
    },
    async compareHalves(isOtherCode = false) {
      const sides = { a: during(0, 20), b: during(20, 40) };
      return (await analysis.compareProfiles({ profileTypeId: type, ...sides, isOtherCode })).finding!;
    },
  };
}

const USUAL = { costs: { list: 0.1, price: 0.06, ship: 0.04 } };
const EXPORT = { costs: { export: 0.8 }, labels: { job: "csv" } };
const isHot = (minute: number): boolean => minute >= 20 && minute < 26;

describe("the explanation of a peak", () => {
  const hotPods = (...pods: number[]) =>
    fleetOf(CPU, 10, (minute, pod) => (isHot(minute) && pods.includes(pod) ? [USUAL, EXPORT] : [USUAL]));

  it.each([
    { name: "all of it is selected", window: [20, 26] },
    { name: "a moment in it is selected", window: [23, 23.1] },
    { name: "nothing is selected", window: undefined },
  ] as const)("names the pod, the sample label and the function if $name", async ({ window }) => {
    expect(await (await hotPods(7)).explain(window)).toBe(
      "CPU rose from 2 cores to 2.8 cores (+0.8 cores). | job=csv (+0.8 cores), pod=p7 (+0.8 cores) | main.main → main.export (+0.8 cores)",
    );
  });

  it.each([
    { pods: [2, 7], want: "pod=p2 or p7" },
    { pods: [1, 3, 5, 7, 9], want: "zone=z1" },
  ])("finds the pods $pods $want", async ({ pods, want }) => {
    expect(await (await hotPods(...pods)).explain([20, 26])).toContain(want);
  });

  it("still works within the filter that it has proposed", async () => {
    expect(await (await hotPods(7)).explain([20, 26], '{pod="p7",job="csv"}')).toMatch(
      /^CPU rose from 0 cores to 0.8 cores .* pod=p7, job=csv .* main.export/u,
    );
  });

  it("names no value if an ordinary pod joins to take more load", async () => {
    const fleet = await fleetOf(CPU, 3, (minute, pod) =>
      pod < 2 || isHot(minute) ? [{ ...USUAL, labels: { zone: "z" } }] : [],
    );
    expect(await fleet.explain([20, 26])).toContain("The service as a whole | Spread evenly across the code");
  });

  const busy = { costs: { ...USUAL.costs, ...EXPORT.costs } };
  const heap = (keep: number) => [{ costs: { load: 0.05, keep } }];
  it.each<{ name: string; type?: string; at: (minute: number, pod: number) => Work[]; want: string }>([
    {
      name: "a rise that has lasted for most of the chart",
      at: (minute, pod) => [minute >= 6 && pod === 1 ? busy : USUAL],
      want: "(+0.8 cores). | pod=p1 (+0.8 cores)",
    },
    {
      name: "a lasting fall",
      at: (minute, pod) => [minute < 20 && pod === 1 ? busy : USUAL],
      want: "(-0.8 cores). | pod=p1 (-0.8 cores)",
    },
    {
      name: "two hot pods of four",
      at: (minute, pod) => [isHot(minute) && pod < 2 ? busy : USUAL],
      want: "pod=p0 or p1 (+1.6 cores)",
    },
    {
      name: "a pod that stops",
      at: (minute, pod) => (isHot(minute) && pod === 1 ? [] : [USUAL]),
      want: "pod=p1 (-0.2 cores)",
    },
    {
      name: "a pod that takes its peers' work",
      at: (minute, pod) => [{ costs: { list: isHot(minute) ? (pod === 1 ? 0.65 : 0.05) : 0.2 } }],
      want: "stayed at 0.8 cores. | pod=p1 (+0.45 cores)",
    },
    {
      name: "a job whose garbage collection has no label",
      at: (minute) => (isHot(minute) ? [{ costs: { ...USUAL.costs, collect: 0.2 } }, EXPORT] : [USUAL]),
      want: "(+4 cores). | job=csv (+3.2 cores) | main.main → main.export (+3.2 cores)",
    },
    {
      name: "a window before the first profile",
      at: (minute) => (minute < 30 ? [] : [USUAL]),
      want: "There are no samples in that time.",
    },
    {
      name: "a heap that falls",
      type: HEAP,
      at: (minute, pod) => heap(minute < 23 && pod === 1 ? 0.5 : 0.01),
      want: "fell from 550 MB to 60 MB (-490 MB). | pod=p1 |",
    },
    {
      name: "a mean heap that rises because small pods stop",
      type: HEAP,
      at: (minute, pod) => (minute >= 20 && pod > 1 ? [] : heap(pod === 1 ? 0.5 : 0.01)),
      want: "Instances have come or gone",
    },
  ])("describes $name", async ({ type = CPU, at, want }) => {
    expect(await (await fleetOf(type, 4, at)).explain([20, 26])).toContain(want);
  });

  it("compares with the baseline that it is given", async () => {
    const fleet = await fleetOf(CPU, 1, (minute) => [
      { costs: { list: 0.1, export: Math.floor(minute / 10) } },
    ]);
    expect(await fleet.explain([30, 40], "{}", [10, 20])).toContain("from 1.1 cores to 3.1 cores");
    expect(await fleet.explain([35, 40], "{}", [30, 35])).toMatch(
      /stayed at 3.1 cores.*No function stands out/u,
    );
    await expect(fleet.explain(undefined, "{}", [0, 10])).rejects.toThrow("a baseline needs a window");
  });

  const fresh = { ...busy, labels: { version: "2" } };
  it.each([
    {
      selector: '{pod="p3"}',
      baseline: [0, 20],
      want: /^CPU rose from 0.2 cores to 1 core .* other instances. \| pod=p3 \|/u,
    },
    { selector: '{pod="p3"}', want: /^CPU rose from 0.2 cores to 1 core /u },
    { selector: '{version="2"}', baseline: [0, 20], want: /^CPU rose from 0.2 cores to 1 core /u },
    {
      selector: "{}",
      baseline: [0, 20],
      want: /^CPU rose from 0.6 cores to 1.6 cores .* pod=p3 \(\+1 core\)/u,
    },
  ] as const)("compares a new pod in $selector with its peers", async ({ selector, want, ...rest }) => {
    const fleet = await fleetOf(CPU, 4, (minute, pod) => (pod < 3 ? [USUAL] : minute < 20 ? [] : [fresh]));
    const text = await fleet.explain([20, 40], selector, "baseline" in rest ? rest.baseline : undefined);
    expect([text, text]).toEqual([
      expect.stringMatching(want),
      expect.stringMatching(/main.export \(\+0.8 cores\)$/u),
    ]);
  });

  it("blames the code of a rollout, and not some of its pods", async () => {
    const fleet = await fleetOf(CPU, 10, (minute, pod) => {
      const isNew = minute >= 21 - (pod >> 1) && pod < 6;
      const costs = { ...USUAL.costs, ...(isNew && { export: 0.2 }) };
      return [{ costs, labels: { pod: `${isNew ? "new" : "old"}-${pod}`, zone: "z" } }];
    });
    expect(await fleet.explain([20, 40], "{}", [0, 15])).toMatch(/The service as a whole .* main.export/u);
  });

  it("compares a new version that has no peers with its predecessor", async () => {
    const fleet = await fleetOf(CPU, 2, (minute) => [minute < 20 ? USUAL : fresh]);
    expect(await fleet.explain([20, 40], '{version="2"}', [0, 20])).toContain("from 0.4 cores to 2 cores");
  });

  it("says if there is nothing to explain, or nothing to compare with", async () => {
    const fleet = await hotPods(7);
    expect(await fleet.explain([5, 8])).toBe("CPU stayed at 2 cores. | That is within the usual variation.");
    expect(await fleet.explain([0, 40])).toContain("no time to compare with");
    expect(await fleet.explain(undefined, '{pod="none"}')).toContain("no time to compare with");
    await expect(fleet.explain([30, 50])).rejects.toThrow("the window must be a part of the time range");
  });

  it.each([[undefined], [[10, 40]], [[38, 40]]] as const)(
    "has all of a heap's growth, for the window %j",
    async (window) => {
      const fleet = await fleetOf(HEAP, 3, (minute, pod) => [
        { costs: { load: 0.049, keep: 0.001 + (pod === 2 ? 0.02 * Math.max(0, minute - 10) : 0) } },
      ]);
      expect(await fleet.explain(window)).toMatch(/rose from 50 MB to 6[234]\d MB .* pod=p2 .* main.keep/u);
    },
  );

  it.each([
    { leaking: [0, 1, 2], want: /The service as a whole .* main.keep/u },
    { leaking: [2], want: /rose from 50 MB .* pod=v2-2 .* main.keep/u },
  ])("follows a leak in the pods $leaking through a rollout", async ({ leaking, want }) => {
    const fleet = await fleetOf(HEAP, 3, (minute, pod) => {
      const version = minute < 10 ? "v1" : "v2";
      const keep = leaking.includes(pod) && minute >= 10 ? 0.02 * minute : 0;
      return [{ costs: { load: 0.049, keep: 0.001 + keep }, labels: { version, pod: `${version}-${pod}` } }];
    });
    expect(await fleet.explain()).toMatch(want);
  });
});

describe("a comparison", () => {
  const leak = (minute: number) => ({ load: 0.05, remember: 0.01 * (minute + 0.25) });
  const slowdown = (minute: number) => ({ ...USUAL.costs, price: minute < 20 ? 0.06 : 0.16 });
  const released = (minute: number) => ({ app_version: minute < 20 ? "1" : "2" });

  it("states only the facts of a leak within one version", async () => {
    const fleet = await fleetOf(HEAP, 1, (minute) => [{ costs: leak(minute), labels: { version: "1" } }]);
    expect(await fleet.compareHalves()).toMatchObject({
      verdict: "changed",
      summary: "Live heap per instance rose from 150 MB to 350 MB (+200 MB). See `main.remember`.",
    });
  });

  it("scales side A to as many instances as B, for a canary or on request", async () => {
    const fleet = await fleetOf(CPU, 4, (minute, pod) => [
      { costs: slowdown(pod === 3 ? minute : 0), labels: { version: pod === 3 ? "2" : "1" } },
    ]);
    const { finding } = await fleet.compare('{version="1"}', '{version="2"}');
    expect(finding!.summary).toMatch(/^CPU rose from 0.2 cores to 0.3 cores .*`main.price`/u);
    const levelOfA = async (isAgainstPeers: boolean) =>
      (await fleet.compare('{pod=~"p[01]"}', '{pod="p2"}', isAgainstPeers)).difference!.a / 1e9;
    expect([await levelOfA(false), await levelOfA(true)]).toEqual([expect.closeTo(0.4), expect.closeTo(0.2)]);
  });

  it("evaluates the code without versions only on request", async () => {
    const fleet = await fleetOf(CPU, 1, (minute) => [{ costs: slowdown(minute) }]);
    expect([(await fleet.compareHalves()).verdict, (await fleet.compareHalves(true)).verdict]).toEqual([
      "changed",
      "slower",
    ]);
  });

  it.each([
    {
      type: CPU,
      costsAt: slowdown,
      verdict: "slower",
      says: /^CPU rose from .*\. 2 needs about 50% more CPU for the same work/u,
    },
    {
      type: HEAP,
      costsAt: leak,
      verdict: "changed",
      says: /`main.remember` keeps growing, as it did before/u,
    },
    {
      type: HEAP,
      costsAt: (minute: number) => ({ load: 0.05, cache: minute < 20 ? 0.01 : 0.2 }),
      verdict: "changed",
      says: /^Live heap per instance rose from 60 MB to 250 MB .*`main.cache`/u,
    },
  ])("finds the versions of two periods, and says $says", async ({ type, costsAt, verdict, says }) => {
    const fleet = await fleetOf(type, 1, (minute) => [{ costs: costsAt(minute), labels: released(minute) }]);
    expect(await fleet.compareHalves()).toMatchObject({ verdict, summary: expect.stringMatching(says) });
  });
});
