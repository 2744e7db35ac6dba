/**
 * Runs the queries of the generated dashboards on a real Prometheus. The tests build on each other:
 * first everything is healthy, and then one thing after the other fails.
 *
 * Every query must show a value above 0 under normal load, or be listed in `failures.ts`. A result
 * alone would prove too little, because many counters and gauges exist with the value 0.
 */
import { join } from "node:path";

import { afterAll, beforeAll, describe, expect, it, jest } from "@jest/globals";
import { systemClock } from "@hearth/runtime";

import { DEPLOY } from "../helm/render.ts";
import { runProgram } from "../../support/commands.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";
import { dashboards, queries, selectorsOf } from "./dashboard-files.ts";
import { type Failure, FAILURES, LOST_MAJORITY } from "./failures.ts";
import { push, type Sent } from "./known-load.ts";
import { BUCKET_DELAY_MS, NAMESPACE, type Site, startSite } from "./site.ts";
import { type Choices, legendOf, Viewer } from "./viewer.ts";

/** A rate of compactions needs two of them, which takes a little over two minutes. */
const PATIENCE_MS = 300_000;
const POLL_MS = 2_000;
/** The period over which the dashboards' rates are compared with the clients' records. */
const WINDOW_SECONDS = 60;
jest.setTimeout(2 * PATIENCE_MS);

const allFailures = [...FAILURES, LOST_MAJORITY];
const failureQueries = new Set(allFailures.flatMap(({ shownBy }) => shownBy));
/** These show events that the suite does not cause, most of which take hours. */
const RARE_PANELS = new Set([
  "Held cleanups",
  "Blocks with deleted profiles",
  "Orphan sweeps",
  "Orphans left",
  "Rejected dead letters",
]);
const normalQueries = queries.filter(
  ({ name }) => !failureQueries.has(name) && !RARE_PANELS.has(name.split(" / ")[1]!),
);

const INSTALLATIONS = [
  { name: "cluster", choices: { namespace: NAMESPACE }, nodeCount: 3, processCount: 12, lacks: [] },
  {
    name: "single",
    choices: { job: "hearth" },
    nodeCount: 1,
    processCount: 1,
    // This process does not use TLS.
    lacks: ["Overview / Time until expiry / {{certificate}} certificate"],
  },
] as const;

const folder = temporaryFolder("dashboards");
const opened = new AsyncDisposableStack();
let site: Site;
let startUnixMs: number;

beforeAll(async () => {
  site = await startSite(folder.path, opened);
  startUnixMs = systemClock.nowMs();
});

afterAll(async () => {
  await opened.disposeAsync();
  folder.remove();
});

const viewerOf = (choices: Choices): Viewer => new Viewer(site.prometheus, choices);

it("promtool accepts the configuration of the Compose file's Prometheus", async () => {
  await runProgram("promtool", ["check", "config", join(DEPLOY, "prometheus", "prometheus.yaml")]);
});

describe.each([...INSTALLATIONS])("the healthy installation $name", (installation) => {
  const { name, choices, nodeCount, processCount } = installation;
  const expected = normalQueries.filter((query) => !installation.lacks.some((each) => each === query.name));

  it("gives a value to every query that is not about failures", async () => {
    const names = expected.map((query) => query.name);
    expect(await waitForValues(viewerOf(choices), names, { sinceUnixMs: startUnixMs })).toEqual([]);
  });

  it("has series for every part of these queries, and a distinct legend for every line", async () => {
    const problems: string[] = [];
    for (const query of expected)
      problems.push(...(await problemsOf(viewerOf(choices), query.name, startUnixMs)));
    expect(problems).toEqual([]);
  });

  it("shows no failure", async () => {
    const shown: string[] = [];
    for (const { shownBy, normalUpTo = 0 } of allFailures)
      for (const query of shownBy)
        if ((await viewerOf(choices).peak(query, startUnixMs)) > normalUpTo) shown.push(query);
    expect(shown).toEqual([]);
  });

  it.each([
    ["Overview / Is data arriving? / accepted", "accepted", { kind: "push" }],
    ["Write path / Profiles by outcome / {{outcome}}", "accepted", { kind: "push" }],
    ["Write path / Pushes by status / {{status_code}}", "200", { kind: "push" }],
    ["Write path / Data volume / received", "received", { kind: "push", sum: "sizeBytes" }],
    ["Tenants / Accepted profiles / {{tenant}}", "shop", { kind: "push", tenant: "shop" }],
    ["Tenants / Accepted profiles / {{tenant}}", "ads", { kind: "push", tenant: "ads" }],
    ["Read path / Queries by status / {{status}}", "success", { kind: "query" }],
    ["Tenants / Queries / {{tenant}}", "shop", { kind: "query", tenant: "shop" }],
  ] as [string, string, Pick<Sent, "kind"> & { tenant?: string; sum?: "sizeBytes" }][])(
    "agrees with the clients about %s, line %s",
    async (query, line, { kind, tenant, sum }) => {
      // A rate misses the first events of a series, so the window must begin well after those.
      await systemClock.sleep(Math.max(0, startUnixMs + 1.5 * WINDOW_SECONDS * 1000 - systemClock.nowMs()));
      const shown = await viewerOf({ ...choices, __rate_interval: `${WINDOW_SECONDS}s` }).read(query);
      const sent = recent(kind).filter((each) => tenant === undefined || each.tenant === tenant);
      const total = sent.reduce((all, each) => all + (sum ? each[sum] : 1), 0);
      expectBetween(shown[line]! / (total / WINDOW_SECONDS), 0.85, 1.15);
    },
  );

  it.each([
    ["Write path / Push latency / median", "push"],
    ["Read path / Query latency / median", "query"],
  ] as const)("agrees with the clients about %s, as far as the buckets allow", async (query, kind) => {
    const { median } = await viewerOf({ ...choices, __rate_interval: `${WINDOW_SECONDS}s` }).read(query);
    const times = recent(kind).map(({ elapsedMs }) => elapsedMs / 1000);
    expectBetween(median! / times.sort((a, b) => a - b)[times.length >> 1]!, 0.4, 2.5);
  });

  it("shows the bucket's delay in uploads", async () => {
    const { upload } = await viewerOf(choices).read("Write path / Steps of a push / upload");
    expectBetween(upload!, BUCKET_DELAY_MS / 1000, 2.5);
  });

  it("counts each object in the bucket once, however many nodes know it", async () => {
    const viewer = viewerOf(choices);
    const { blocks } = await viewer.read("Metastore and compaction / Blocks in the index / blocks");
    const { objects = 0 } = await viewer.read("Metastore and compaction / Objects to delete / objects");
    const stored = [...site.buckets[name].objects.keys()].filter((key) => key.endsWith("/block.bin"));
    expectBetween((blocks! + objects) / stored.length, 0.8, 1.2);
  });

  it("counts its own nodes and processes, and no others", async () => {
    const viewer = viewerOf(choices);
    expect(await readNodes(viewer)).toEqual({ nodes: nodeCount, voters: nodeCount, leaders: 1 });
    expect(Object.keys(await viewer.read("Overview / Memory / {{process}}"))).toHaveLength(processCount);
  });

  function recent(kind: Sent["kind"]): Sent[] {
    const sinceUnixMs = systemClock.nowMs() - WINDOW_SECONDS * 1000;
    return site.loads[name].succeeded.filter((each) => each.kind === kind && each.endUnixMs >= sinceUnixMs);
  }
});

describe("the variables", () => {
  it.each(dashboards)("of $title offer Hearth's namespaces, jobs and tenants", async (dashboard) => {
    const components = [
      "compaction-worker",
      "distributor",
      "metastore",
      "query-backend",
      "query-frontend",
      "segment-writer",
    ];
    const jobs = components.map((component) => `hearth-${component}`);
    const tenants = dashboard.uid === "hearth-tenants" ? { tenant: ["ads", "scraped", "shop"] } : {};
    expect((await viewerOf({}).variables(dashboard)).options).toEqual({
      namespace: [NAMESPACE],
      job: ["hearth", ...jobs],
      ...tenants,
    });
    expect((await viewerOf({ namespace: NAMESPACE }).variables(dashboard)).options["job"]).toEqual(jobs);
  });

  it("narrow the panels to one tenant", async () => {
    const shown = await viewerOf({ tenant: "ads" }).read("Tenants / Accepted profiles / {{tenant}}");
    expect(Object.keys(shown)).toEqual(["ads"]);
  });

  it("leave the overview empty, instead of healthy, if they match nothing", async () => {
    const answers = queries.filter(({ name }) => name.includes("? / "));
    const results = await Promise.all(answers.map((query) => viewerOf({ job: "none" }).run(query)));
    expect(results).toEqual(Array.from({ length: 6 }, () => []));
  });
});

describe("the cluster's dashboards", () => {
  const viewer = (): Viewer => viewerOf({ namespace: NAMESPACE });

  it("count the very first rejections, each once", async () => {
    const garbage = { tenant: "shop", profile: Buffer.from("garbage") };
    for (const options of [garbage, garbage, { tenant: "shop", token: "wrong" }])
      await push(site.pushUrl, options);
    const name = "Overview / Is any being rejected? / rejected in 5 minutes";
    await waitForValues(viewer(), [name], { sinceUnixMs: systemClock.nowMs(), above: 2 });
    expect(Object.values(await viewer().read(name))).toEqual([3]);
  });

  it.each([...FAILURES])("show that $name", async (failure) => {
    expect(await problemsDuring(failure)).toEqual([]);
  });

  it("count the lost segment once, and name the dead worker's pod", async () => {
    expect(await viewer().read("Metastore and compaction / Quarantined blocks / quarantined")).toEqual({
      quarantined: 1,
    });
    expect(await viewer().read("Overview / Unreachable processes / {{process}}")).toEqual({
      "hearth-compaction-worker-0": 1,
    });
  });

  it("show that compaction falls behind without its worker", async () => {
    const name = "Overview / Is compaction keeping up? / oldest segment";
    expect(await waitForValues(viewer(), [name], { sinceUnixMs: systemClock.nowMs(), above: 120 })).toEqual(
      [],
    );
    expect(await viewerOf({ job: "hearth" }).peak(name, startUnixMs)).toBeLessThan(120);
  });

  it(`show that ${LOST_MAJORITY.name}`, async () => {
    expect(await problemsDuring(LOST_MAJORITY)).toEqual([]);
    expect(await readNodes(viewer())).toEqual({ nodes: 2, leaders: 0 });
    expect(await viewer().read("Overview / Is compaction keeping up? / oldest segment")).toEqual({});
  });

  async function problemsDuring({ shownBy, normalUpTo = 0, start, repeat, end }: Failure): Promise<string[]> {
    const sinceUnixMs = systemClock.nowMs();
    await start?.(site);
    try {
      const options = { sinceUnixMs, above: normalUpTo, meanwhile: () => repeat?.(site) };
      const problems = await waitForValues(viewer(), shownBy, options);
      for (const name of shownBy) problems.push(...(await problemsOf(viewer(), name, sinceUnixMs)));
      return problems;
    } finally {
      await end?.(site);
    }
  }
});

/** Waits until each query has had a value above `above`, and returns those that never had one. */
async function waitForValues(
  viewer: Viewer,
  names: readonly string[],
  { sinceUnixMs, above = 0, meanwhile }: { sinceUnixMs: number; above?: number; meanwhile?: () => unknown },
): Promise<string[]> {
  const missing = new Set(names);
  const endMs = systemClock.monotonicMs() + PATIENCE_MS;
  for (;;) {
    await meanwhile?.();
    for (const name of missing) if ((await viewer.peak(name, sinceUnixMs)) > above) missing.delete(name);
    if (missing.size === 0 || systemClock.monotonicMs() > endMs) return [...missing];
    await systemClock.sleep(POLL_MS);
  }
}

/** Finds selectors that match nothing, which a sum or an `or` would hide, and faulty legends. */
async function problemsOf(viewer: Viewer, name: string, sinceUnixMs: number): Promise<string[]> {
  const query = queries.find((each) => each.name === name)!;
  const problems: string[] = [];
  for (const expression of new Set(selectorsOf(query.expression))) {
    const series = await viewer.run({ ...query, expression }, sinceUnixMs);
    if (series.length === 0) problems.push(`${name}: nothing matches ${expression}`);
  }
  const legends = (await viewer.run(query, sinceUnixMs)).map((series) => legendOf(query, series));
  if (new Set(legends).size < legends.length || legends.some((legend) => legend.includes("?")))
    problems.push(`${name}: the legend reads ${legends.join(", ")}`);
  return problems;
}

async function readNodes(viewer: Viewer): Promise<Record<string, number>> {
  const lines = ["nodes", "voters", "leaders"].map((line) =>
    viewer.read(`Metastore and compaction / Nodes and leader / ${line}`),
  );
  return Object.assign({}, ...(await Promise.all(lines))) as Record<string, number>;
}

function expectBetween(value: number, low: number, high: number): void {
  expect(value).toBeGreaterThanOrEqual(low);
  expect(value).toBeLessThanOrEqual(high);
}
