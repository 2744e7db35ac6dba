/**
 * Releases that don't replace all instances at once, under traffic that is not the same everywhere.
 */
import { describe, expect, it } from "@jest/globals";

import { CheckedService, type PodMinute, type Script, scriptedFleet } from "./checked-service.ts";
import { recordedBuilds } from "./recorded-builds.ts";
import { CPU, HEAP } from "./simulated-service.ts";

type Costs = PodMinute["costs"];

const USUAL = { parse: 3e9, price: 1e9, rank: 2e9, render: 4e9, metrics: 0.3e9 };
const SLOW = { ...USUAL, price: 4e9 };
const OTHER_MIX = { ...USUAL, rank: 7e9 };
const RELEASE = 60;
const COLLECTOR = "runtime.gcBgMarkWorker";

/** Scales everything but the steady functions. */
function under(load: number, costs: Costs, steady = ["metrics"]): Costs {
  return Object.fromEntries(
    Object.entries(costs).map(([name, cost]) => [name, steady.includes(name) ? cost : load * cost]),
  );
}

interface Story {
  readonly script: Script;
  readonly pods?: number;
  readonly minutes?: readonly number[];
  readonly type?: string;
}

/**
 * Returns the alerts that fire at each of the minutes, and the last summary of the newest release.
 */
function play({ script, pods, minutes = [75, 100, 150, 200], type = CPU }: Story) {
  const service = new CheckedService(scriptedFleet(script, pods), type);
  let summary: string | undefined;
  const alerts = minutes.map((minute) => {
    summary = service.refresh(minute).report.services[0]!.releases.at(-1)?.finding?.summary;
    return service
      .findings(minute)
      .filter(({ endMs, release, finding }) => endMs === 0 && (release || finding.verdict === "leak"))
      .map(({ release }) => `${release?.previousVersion}>${release?.version}`)
      .join();
  });
  return { alerts, summary };
}

function atOnce(costsOf: (minute: number, isNew: boolean) => Costs): Script {
  return (minute) => ({ version: minute < RELEASE ? "1" : "2", costs: costsOf(minute, minute >= RELEASE) });
}

/** The first two pods get the release at once, and the others at `lateMinute`. */
function byRegion(
  label: string,
  first: readonly Costs[],
  second: readonly Costs[],
  lateMinute = 130,
): Script {
  return (minute, pod) => {
    const isNew = minute >= (pod < 2 ? RELEASE : lateMinute);
    const labels = { [label]: pod < 2 ? "eu" : "us", pod_template_hash: String(isNew) };
    return { version: isNew ? "2" : "1", labels, costs: (pod < 2 ? first : second)[Number(isNew)]! };
  };
}

function canary(
  own: Omit<PodMinute, "version">,
  others: Script = () => ({ version: "1", costs: USUAL }),
): Script {
  return (minute, pod) =>
    pod > 0 ? others(minute, pod) : minute >= RELEASE ? { version: "2", ...own } : undefined;
}

function blueGreen(green: Costs): Script {
  return (minute, pod) => {
    if (pod < 2)
      return minute < 140 ? { version: "1", costs: under(minute < 80 ? 1 : 0.01, USUAL) } : undefined;
    return minute >= RELEASE ? { version: "2", costs: under(minute < 80 ? 0.01 : 1, green) } : undefined;
  };
}

function promotedAt(promotion: number): Script {
  return (minute, pod) =>
    minute < promotion
      ? canary({ costs: { ...USUAL, price: 1e7 } })(minute, pod)
      : { version: "2", costs: SLOW };
}

function latest(costs: Costs, isReplaced: boolean): Script {
  return (minute, pod) => {
    const isNew = minute >= RELEASE + pod;
    return {
      version: "latest",
      labels: { pod: `${pod}-${isReplaced && isNew}` },
      costs: isNew ? costs : USUAL,
    };
  };
}

function withdrawn(costsAt: (age: number) => Costs): Script {
  return (minute) =>
    minute >= RELEASE && minute < RELEASE + 8
      ? { version: "2", costs: costsAt(minute - RELEASE) }
      : { version: "1", costs: USUAL };
}

function restarting(isRenamed: boolean): Script {
  return (minute, pod) => {
    const age = Math.max(0, minute - RELEASE + 3 * pod);
    const costs = { cache: 1e8, remember: 1e6 + (minute < RELEASE ? 0 : 1e7 * (age % 12)) };
    return {
      ...atOnce(() => costs)(minute, pod)!,
      labels: { pod: `${pod}-${isRenamed && Math.floor(age / 12)}` },
    };
  };
}

describe("a harmless release", () => {
  const onNodes =
    (label: string): Script =>
    (_, pod) => ({
      version: "1",
      labels: { [label]: pod === 1 ? "old" : "new" },
      costs: pod === 1 ? OTHER_MIX : USUAL,
    });

  it.each<[string, Story, RegExp]>([
    ["by region", { script: byRegion("region", [OTHER_MIX, OTHER_MIX], [USUAL, USUAL]) }, /with region eu/u],
    [
      "by any other label",
      { script: byRegion("ring", [OTHER_MIX, OTHER_MIX], [USUAL, USUAL]) },
      /with ring eu/u,
    ],
    [
      "on an idle canary",
      { script: canary({ costs: under(0.02, USUAL) }) },
      /nothing is comparable yet.*less to do/u,
    ],
    [
      "on a quiet canary",
      { script: canary({ costs: under(0.25, USUAL, ["rank"]) }) },
      /cost per second has not/u,
    ],
    [
      "on an old node",
      { script: canary({ labels: { node_type: "old" }, costs: OTHER_MIX }, onNodes("node_type")), pods: 9 },
      /with node_type old/u,
    ],
    [
      "on an old node without a label",
      { script: canary({ costs: OTHER_MIX }, onNodes("other")), pods: 9 },
      /^No function/u,
    ],
    [
      "on a new kind of node",
      { script: canary({ labels: { arch: "arm64" }, costs: OTHER_MIX }, onNodes("arch")) },
      /no older instance has arch arm64/u,
    ],
    [
      "in a cluster of its own",
      { script: canary({ labels: { cluster: "b" }, costs: OTHER_MIX }, onNodes("cluster")) },
      /no older instance has cluster b/u,
    ],
    ["in a blue-green deployment", { script: blueGreen(USUAL) }, /^No function/u],
    [
      "while the other traffic falls",
      { script: atOnce((minute) => under(Math.max(0.1, 1 - minute / 130), USUAL, ["rank"])) },
      /cost per second has not/u,
    ],
    [
      "while one endpoint's traffic rises",
      { script: atOnce((minute) => ({ ...USUAL, rank: 1e9 + 6e7 * minute })) },
      /shift in traffic/u,
    ],
    [
      "whose many instances warm up",
      { script: withdrawn((age) => (age < 2 ? { ...USUAL, load: 1e10 } : USUAL)), pods: 12, minutes: [65] },
      /warm-up/u,
    ],
    [
      "whose garbage collector is busy while it warms up",
      {
        script: withdrawn((age) => ({ ...USUAL, [COLLECTOR]: age < 2 ? 1e10 : 0 })),
        pods: 12,
        minutes: [65],
      },
      /warm-up/u,
    ],
    [
      "while the work of its garbage collector rises steadily",
      { script: atOnce((minute) => ({ ...USUAL, [COLLECTOR]: 1e9 + 6e7 * minute })) },
      /shift in traffic/u,
    ],
    [
      "whose cache fills again",
      {
        script: atOnce((minute, isNew) => ({
          rest: 1e7,
          cache: 4e6 * Math.min(25, isNew ? minute - RELEASE : 25),
        })),
        type: HEAP,
      },
      /^No sign/u,
    ],
  ])("%s never alerts", (_, story, says) => {
    const { alerts, summary } = play(story);
    expect([alerts.join(""), summary]).toEqual(["", expect.stringMatching(says)]);
  });
});

describe("a regression", () => {
  const inARow: Script = (minute) => {
    const number = Math.min(4, 2 + Math.floor((minute - RELEASE) / 6));
    return minute < RELEASE ? { version: "1", costs: USUAL } : { version: String(number), costs: SLOW };
  };
  const rewritten = { a: 1e10, b: 3e10, c: 2e10 };

  it.each<[string, Story, string[]]>([
    [
      "that shows in the second region",
      { script: byRegion("region", [OTHER_MIX, OTHER_MIX], [USUAL, SLOW]) },
      ["", "", "1>2", "1>2"],
    ],
    [
      "that shows only in the first, a day earlier",
      { script: byRegion("region", [USUAL, SLOW], [USUAL, USUAL], 1500), minutes: [100, 1520] },
      ["1>2", "1>2"],
    ],
    ["in a blue-green deployment", { script: blueGreen(SLOW) }, ["", "1>2", "1>2", "1>2"]],
    ["that its canary could not show", { script: promotedAt(135) }, ["", "", "1>2", "1>2"]],
    [
      "whose canary ran for a day",
      { script: promotedAt(1500), minutes: [130, 1520, 2000] },
      ["", "1>2", "1>2"],
    ],
    ["in the first of three quick releases", { script: inARow, minutes: [100] }, ["1>4"]],
    [
      "on new instances of the same version",
      { script: latest(SLOW, true), minutes: [100, 200] },
      ["latest>latest", "latest>latest"],
    ],
    ["on the same instances is no release", { script: latest(SLOW, false), minutes: [100] }, [""]],
    ["on many instances", { script: withdrawn(() => SLOW), pods: 12, minutes: [65, 90] }, ["1>2", ""]],
    [
      "that a later check cannot evaluate",
      {
        script: atOnce((minute, isNew) =>
          minute >= 71 ? { ...rewritten, price: 1e9 } : isNew ? SLOW : USUAL,
        ),
        minutes: [70, 85],
      },
      ["1>2", "1>2"],
    ],
    [
      "that leaks until its process restarts",
      { script: restarting(false), type: HEAP, minutes: [110, 180] },
      ["1>2", "1>2"],
    ],
    [
      "that leaks until its pod is replaced",
      { script: restarting(true), type: HEAP, minutes: [110, 180] },
      ["1>2", "1>2"],
    ],
  ])("%s", (_, story, alerts) => {
    expect(play(story).alerts).toEqual(alerts);
  });

  it.each<[string, Story, string[]]>([
    [
      "is evaluated when its version ends early",
      {
        script: (minute) => ({
          ...inARow(minute, 0)!,
          ...(minute >= RELEASE && { costs: { ...USUAL, log: 1.2e9 } }),
        }),
        pods: 12,
        minutes: [65, 100],
      },
      ["", "1>2"],
    ],
    [
      "is not diluted by larger regions",
      { script: byRegion("region", [USUAL, SLOW], [USUAL, USUAL], 85), pods: 12, minutes: [75, 150] },
      ["1>2", "1>2"],
    ],
    [
      "ends with a fix on other machines",
      {
        script: (minute, pod) => ({
          version: minute < RELEASE ? "1" : minute < 220 ? "2" : "3",
          labels: { pod: `${pod}-${minute < 140}`, node_type: minute < 140 ? "m5" : "m6" },
          costs: minute < RELEASE || minute >= 220 ? USUAL : SLOW,
        }),
        minutes: [130, 250],
      },
      ["1>2", ""],
    ],
    [
      "shows if its color used to be idle",
      {
        script: (minute, pod) => ({
          version: "1",
          costs: under(0.01, USUAL),
          ...blueGreen(SLOW)(minute, pod),
          labels: { color: pod < 2 ? "blue" : "green" },
        }),
        minutes: [100],
      },
      ["1>2"],
    ],
    [
      "shows in a region that skips a version",
      {
        script: (minute, pod) => {
          const version = pod < 2 ? Math.min(3, 1 + Math.floor(minute / 60)) : minute < 180 ? 1 : 3;
          return {
            version: `${version}`,
            labels: { region: pod < 2 ? "eu" : "us" },
            costs: pod >= 2 && version === 3 ? SLOW : USUAL,
          };
        },
        minutes: [135, 200],
      },
      ["", "1>3"],
    ],
    [
      "shows on one region's new instances of the same version",
      {
        script: (minute, pod) => {
          const own = latest(SLOW, true)(pod < 2 ? minute : 0, pod)!;
          return { ...own, labels: { ...own.labels, region: pod < 2 ? "eu" : "us" } };
        },
        minutes: [100],
      },
      ["latest>latest"],
    ],
    [
      "ends with a fix, although its version stays on standby",
      {
        script: (minute, pod) => {
          const isGreen = minute >= 80 && minute < 150;
          if (pod < 2) return { version: minute < 130 ? "1" : "3", costs: under(isGreen ? 0.01 : 1, USUAL) };
          return minute >= RELEASE ? { version: "2", costs: under(isGreen ? 1 : 0.01, SLOW) } : undefined;
        },
        minutes: [100, 145, 175, 600],
      },
      ["1>2", "1>2", "", ""],
    ],
    [
      "shows in a cluster with one pod",
      {
        script: (minute, pod) => ({
          ...byRegion("cluster", [USUAL, SLOW], [SLOW, SLOW])(minute, pod)!,
          labels: { cluster: `${pod}` },
        }),
        minutes: [100],
      },
      ["1>2"],
    ],
  ])("%s", (_, story, alerts) => {
    expect(play(story).alerts).toEqual(alerts);
  });

  it("names the versions that were skipped", () => {
    expect(play({ script: inARow, minutes: [100] }).summary).toMatch(
      /since 1, because 2 to 3 ran too briefly/u,
    );
  });

  it("is not hidden by a larger function that was renamed", () => {
    const { render: draw, ...rest } = SLOW;
    expect(
      play({ script: atOnce((_, isNew) => (isNew ? { ...rest, draw } : USUAL)), minutes: [100] }).summary,
    ).toMatch(/about 29% more.*`main.price`/u);
  });
});

describe("a real upgrade", () => {
  const compare = recordedBuilds("more-releases.json.gz");

  it.each([
    { program: "inbox", b: "yaml", name: "StreamReader.peek" },
    { program: "billing", b: "requests", name: "ssl_wrap_socket" },
  ])("also names $name, the deepest function with most of the gain", ({ name, ...question }) => {
    expect(compare({ ...question, a: "base" }).causes[1]?.functionName).toContain(name);
  });

  it.each([
    { name: "peaks that grow", program: "queue", a: "base", b: "pond", verdict: "leak" },
    {
      name: "a cache that fills up to its old size",
      program: "cache",
      a: "full",
      b: "filling",
      verdict: "unchanged",
    },
  ])("with $name is $verdict", ({ verdict, ...question }) => {
    expect(compare({ ...question, type: "memory" }).verdict).toBe(verdict);
  });
});
