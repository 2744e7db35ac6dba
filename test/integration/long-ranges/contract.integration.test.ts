import type { CallOptions } from "@connectrpc/connect";
import { rollupPeriodOf, type SectionKind, kindOfLevel } from "@hearth/block";
import type { QueryLimits } from "@hearth/limits";
import { TimeSeriesAggregationType } from "@hearth/proto/types/v1";
import { HOUR_MS, MINUTE_MS } from "@hearth/runtime/time-units";
import type { RowSketch } from "@hearth/testing";
import { beforeAll, describe, expect, it } from "@jest/globals";

import { downsampledBlock, readSums, rollupOf } from "../../../libs/block/test/support/downsampled.ts";
import { corrupt, type StoredBlock } from "../../../services/query-backend/test/support/query-blocks.ts";
import { renderApp } from "../../../services/query-frontend/test/render-app.ts";
import { storeBlocks } from "./bucket.ts";
import {
  CALM,
  CLUSTER,
  EXACT,
  explained,
  FIRST_MS,
  type Fleet,
  fleetOf,
  HEAP,
  HOURS,
  nodesOfGraph,
  nodesOfRows,
} from "./fleet.ts";
import { CPU, querierRequestOf, requestOf, type Selection, selectRows } from "./model.ts";
import { NATIVE_NAME, openWorld } from "./world.ts";

type World = ReturnType<typeof openWorld>;

const ALL: Selection = { range: { startMs: FIRST_MS, endMs: FIRST_MS + HOURS * HOUR_MS }, labels: {} };
const FIRST_HOUR = rollupPeriodOf(kindOfLevel(8), FIRST_MS)!;

let fleet: Fleet;
let nodes: Map<string, number>;
beforeAll(async () => {
  fleet = await fleetOf(1);
  nodes = nodesOfRows(selectRows(fleet, CALM, ALL));
}, 120_000);

function open(stored = fleet.stored, limits: Partial<QueryLimits> = {}): World {
  return openWorld(stored, { ...CLUSTER, tenantLimits: { ...CLUSTER.tenantLimits, ...limits } }, () => CALM);
}

function graphOf({ querier }: World, selection = ALL, headers = {}) {
  const request = querierRequestOf(selection, 100);
  return explained(
    async (options) => nodesOfGraph((await querier.selectMergeStacktraces(request, options)).flamegraph!),
    headers,
  );
}

function levelsOf({ analysis }: World) {
  const request = { ...requestOf(ALL), skipChecks: true };
  return explained(async (options) =>
    (await analysis.listChanges(request, options)).services.map(({ level }) => level),
  );
}

/** Returns profiles of the first hour, one for each second, with two stacks of equal value. */
function rowsOf(count: number, labelsOf: (id: number) => object, value = 1000n): RowSketch[] {
  return Array.from({ length: count }, (_, id) => ({
    labels: { __profile_type__: CPU, ...labelsOf(id), service_name: "shop" },
    timeMs: FIRST_MS + 1000 * id,
    id,
    samples: ["main;a", "main;b"].map((stack) => [stack, value]),
  }));
}

describe("an estimate", () => {
  it("says so, explains itself, and is not an incomplete result", async () => {
    const { result, warning, estimate, otherWarnings, plans, read } = await graphOf(
      open(fleet.stored, { failOnPartialResponse: true }),
    );
    expect(result).not.toEqual(nodes);
    expect(warning).toMatch(/^this result is an estimate[^;]*X-Hearth-Exact[^;]*$/u);
    expect(warning).toContain(`${estimate!.claim} +/-${estimate!.errorPercent}%`);
    expect(otherWarnings).toBe("");
    expect(plans).toMatchObject([{ query: "tree", reason: expect.stringContaining("budget") }]);
    expect(plans[0]!.fetchedBytes).toBeGreaterThan(0);
    expect(read).toContain("rollups");
  });

  it("says so in the plain routes too", async () => {
    const query = { query: `${CPU}{}`, from: `${ALL.range.startMs}`, until: `${ALL.range.endMs}` };
    const request = { url: "/pyroscope/render", query, headers: { "x-scope-orgid": "acme" } };
    const { headers } = await renderApp(open().test.frontend).inject(request);
    expect(Object.values(headers)).toContainEqual(expect.stringContaining("this result is an estimate"));
    expect(JSON.parse(String(headers["x-hearth-estimate"]))).toMatchObject({ otherWarningsLength: 0 });
  });

  it("opens no block for the hours that rollups serve", async () => {
    const lost = fleet.stored.map((block) =>
      block.meta.kind.type === "rollup" ? block : { ...block, bytes: new Uint8Array() },
    );
    const range = { startMs: FIRST_MS + HOUR_MS, endMs: FIRST_MS + 5 * HOUR_MS };
    expect((await graphOf(open(lost), { ...ALL, range })).read).toEqual(["rollups"]);
  });

  it("names native frames as soon as there is a debug file", async () => {
    const rows = rowsOf(100, () => ({})).map((row): RowSketch => ({ ...row, samples: [["0x7f", 9n]] }));
    let now = CALM;
    const world = openWorld(await storeBlocks([{ level: 2, rows }], [FIRST_HOUR]), CLUSTER, () => now);
    expect((await graphOf(world)).result.get("app!0x7f")).toBe(900);
    now = { ...CALM, hasDebugFile: true };
    const { result, read } = await graphOf(world);
    expect([result.get(NATIVE_NAME), read]).toEqual([900, ["rollups"]]);
  });

  it.each(["analyzeProfile", "getFunctionHistory", "getLineCosts", "compareProfiles"] as const)(
    "with a filter by function never reads all samples: %s",
    async (method) => {
      const own = requestOf({
        ...ALL,
        range: { startMs: FIRST_MS - 120 * HOUR_MS, endMs: FIRST_MS + 7 * HOUR_MS },
      });
      const request = {
        ...own,
        a: own,
        b: own,
        functionName: "g1",
        stepMs: BigInt(HOUR_MS),
        filter: { withFunctions: ["f1"] },
      };
      // The range cuts the last profiles of its last hour, so a rollup cannot serve that one.
      const { analysis } = open(
        fleet.stored.map((block) =>
          block.meta.maxTimeMs < FIRST_MS + 6 * HOUR_MS ? corrupt(block, ["samples"]) : block,
        ),
      );
      expect((await analysis[method](request)).estimate?.samplingInterval).toBeGreaterThan(0);
    },
  );

  it("of several profile types states an error that holds for their sum", async () => {
    const type = "process_cpu:cpu:nanoseconds:wall:nanoseconds";
    const tiny = downsampledBlock(
      rowsOf(2, () => ({ __profile_type__: type })),
      99,
    );
    const { analysis, test } = open([
      ...fleet.stored.filter(({ meta }) => meta.kind.type !== "rollup"),
      tiny,
    ]);
    test.metastore.labelSets = [CPU, type].map((value) => ({ __profile_type__: value }));
    const one = await analysis.listTopFunctions(requestOf(ALL));
    const both = await analysis.listTopFunctions({ ...requestOf(ALL), profileTypeId: "" });
    expect(both.estimate).toMatchObject({
      samplingInterval: one.estimate!.samplingInterval,
      total: one.estimate!.total + 4000,
    });
    const { samplingInterval, total } = one.estimate!;
    expect(one.samplingAmount / one.totalAmount / (samplingInterval / total)).toBeCloseTo(1, 1);
  });

  it("sends the backends the same queries for every order of a list, so that they can cache", async () => {
    const queriesFor = async (measure: string) => {
      const { analysis, test } = open();
      await analysis.listTopFunctions({ ...requestOf(ALL), measure });
      return test.backend.requests.map(({ queries }) => queries);
    };
    expect(await queriesFor("total")).toEqual(await queriesFor("self"));
  });

  it("reports no change between two halves of a steady service", async () => {
    const [a, b] = [0, 4].map((hour) => {
      const range = { startMs: FIRST_MS + hour * HOUR_MS, endMs: FIRST_MS + (hour + 4) * HOUR_MS };
      return requestOf({ range, labels: { service_name: "shop" } });
    });
    const { estimate, functions } = await open().analysis.compareProfiles({
      profileTypeId: CPU,
      a: a!,
      b: b!,
    });
    expect(estimate?.samplingInterval).toBeGreaterThan(0);
    expect(functions.filter(({ isSignificant }) => isSignificant)).toEqual([]);
  });
});

describe("a result is exact", () => {
  it.each([
    { name: "if the header asks for that", headers: EXACT, limits: {} },
    { name: "if the tenant allows no estimates", headers: {}, limits: { allowEstimates: false } },
    { name: "if it fits the budget", headers: {}, limits: { timeBudgetMs: 60_000 } },
  ])("$name", async ({ headers, limits }) => {
    expect(await graphOf(open(fleet.stored, limits), ALL, headers)).toMatchObject({
      result: nodes,
      warning: "",
      read: ["blocks"],
    });
  });

  it("or rejected, if the header is misspelled", () =>
    expect(graphOf(open(), ALL, { "X-Hearth-Exact": "yes" })).rejects.toThrow("must be true or false"));

  const own = requestOf(ALL);
  const spanIds = ["0100000000000000"];
  const bySpan = { ...own, filter: { spanIds } };
  const series = { ...querierRequestOf(ALL, 0), step: 3600 };
  const stackTraceSelector = { callSite: [{ name: "main" }, { name: "f4" }] };
  const { AVERAGE, SUM } = TimeSeriesAggregationType;
  const calls: Record<string, (world: World, options: CallOptions) => Promise<unknown>> = {
    "a span's graph": ({ querier }, options) =>
      querier.selectMergeSpanProfile({ ...querierRequestOf(ALL, 9), spanSelector: spanIds }, options),
    "a span's history": ({ analysis }, options) => analysis.getFunctionHistory(bySpan, options),
    "a span's lines": ({ analysis }, options) =>
      analysis.getLineCosts({ ...bySpan, functionName: "f2" }, options),
    "one profile": ({ analysis }, options) =>
      analysis.analyzeProfile(
        { ...own, filter: { profileIds: ["00000000-0000-0000-0000-000000000007"] } },
        options,
      ),
    "a list of profiles": ({ analysis }, options) =>
      analysis.listProfiles({ ...own, filter: { withFunctions: ["f1"] } }, options),
    "a recording rule": ({ analysis }, options) =>
      analysis.getGroupTotals({ ...own, filter: { withFunctions: ["f1"] } }, options),
    "a series of sums": ({ querier }, options) =>
      querier.selectSeries({ ...series, aggregation: SUM }, options),
    "the mean of the profiles that have a call site": ({ querier }, options) =>
      querier.selectSeries({ ...series, stackTraceSelector, aggregation: AVERAGE }, options),
    "the mean of the instances that have a call site": ({ querier }, options) =>
      querier.selectSeries(
        { ...series, stackTraceSelector, profileTypeID: HEAP },
        { ...options, headers: { "X-Hearth-Explain": "true", accept: "*/*; hearth-charts=true" } },
      ),
  };
  it.each(Object.keys(calls))("for %s", async (name) => {
    const world = open();
    const { warning, plans } = await explained((options) => calls[name]!(world, options));
    const read = plans.flatMap(({ query, datasets }) => (query === "usage" ? [] : Object.keys(datasets)));
    expect({ warning, read: new Set(read) }).toEqual({ warning: "", read: new Set(["blocks"]) });
  });

  it("for the checks behind findings", async () => {
    const { analysis, test } = open();
    await analysis.listChanges({ ...own, serviceName: "shop" });
    const checks = test.backend.requests.filter(({ queries }) => queries?.[0]?.query?.case === "aggregates");
    expect(new Set(checks.map(({ downsampling }) => downsampling))).toEqual(new Set([undefined]));
  });

  it.each([
    { name: "a profile", value: 2n ** 53n + 1n },
    { name: "an hour", value: 2n ** 49n + 1n },
  ])("in its total, if that of $name exceeds 2^52", async ({ value }) => {
    const { querier } = open(
      await storeBlocks([{ level: 2, rows: rowsOf(41, () => ({}), value) }], [FIRST_HOUR]),
    );
    expect((await querier.selectMergeStacktraces(querierRequestOf(ALL, 9))).flamegraph?.total).toBe(
      82n * value,
    );
  });
});

describe("a label that a rollup has dropped", () => {
  it("is read from the blocks when a query names it, and the rollup is kept", async () => {
    const block = downsampledBlock(
      rowsOf(600, (id) => ({ request: `r${id}` })),
      1,
    );
    const rollup = (await rollupOf([block], FIRST_HOUR, 2 ** 20))!;
    expect((await readSums(rollup, "hours")).droppedLabels).toEqual(["request"]);
    const world = open([block, rollup]);
    expect((await graphOf(world)).read).toEqual(["rollups"]);
    expect((await graphOf(world, { ...ALL, labels: { request: "r7" } })).result.get("")).toBe(2000);
    expect((await graphOf(world, { ...ALL, labels: { request: "" } })).result.get("")).toBe(0);
    const { labels } = await world.analysis.getLabelTotals(requestOf(ALL));
    expect(labels.find(({ name }) => name === "request")?.valueCount).toBe(600);
    expect(
      (await world.querier.series({ ...requestOf(ALL), labelNames: ["request"] })).labelsSet,
    ).toHaveLength(600);
    expect(world.unusableRollups).toEqual({ [rollup.meta.id]: false });
  });
});

describe("corruption", () => {
  const harmed = (isHit: (block: StoredBlock) => boolean, kind: SectionKind | "object"): StoredBlock[] =>
    fleet.stored.map((block) => {
      if (!isHit(block)) return block;
      return kind === "object" ? { ...block, bytes: new Uint8Array() } : corrupt(block, [kind]);
    });

  it.each(["object", "hours", "minutes", "subsamples", "retained"] as const)(
    "to a rollup's %s is reported, and costs no data",
    async (kind) => {
      const day = fleet.stored.find(({ meta }) => meta.kind.storedLevel === 10)!;
      const world = open(harmed((block) => block === day, kind));
      expect((await graphOf(world)).result.get("")).toBe(nodes.get(""));
      await expectLevels(world);
      expect(world.unusableRollups).toEqual({ [day.meta.id]: true });
    },
  );

  it.each(["minutes", "subsamples", "retained"] as const)(
    "to the %s of blocks costs no data",
    async (kind) => {
      const world = open(harmed(() => true, kind).filter(({ meta }) => meta.kind.type !== "rollup"));
      expect((await graphOf(world)).result.get("")).toBe(nodes.get(""));
      await expectLevels(world);
    },
  );

  async function expectLevels(world: World): Promise<void> {
    const [found, intact] = [await levelsOf(world), await levelsOf(open())];
    expect(found.result.map((level, i) => level / intact.result[i]!)).toEqual([
      expect.closeTo(1),
      expect.closeTo(1),
    ]);
  }

  it("to rows is reported, even if the readable ones need only other blocks", async () => {
    const later = downsampledBlock(
      rowsOf(1, () => ({ pod: "x" })).map((row) => ({ ...row, timeMs: ALL.range.endMs + MINUTE_MS })),
      99,
    );
    const blocks = harmed(({ meta }) => meta.kind.type !== "rollup", "series");
    const selection = { range: { ...ALL.range, endMs: ALL.range.endMs + HOUR_MS }, labels: { pod: "x" } };
    await expect(graphOf(open([later, ...blocks], { timeBudgetMs: 0.1 }), selection)).rejects.toThrow(
      "-querier.fail-on-partial-response",
    );
  });
});

describe("the progress of a query", () => {
  it("is shown to its tenant while it runs, and to nobody else", async () => {
    const world = open();
    const { backend, frontend } = world.test;
    const app = renderApp(frontend);
    const progressOf = async (tenant: string, id: string): Promise<unknown> =>
      (
        await app.inject({ url: `/api/v1/query-progress?id=${id}`, headers: { "x-scope-orgid": tenant } })
      ).json();
    const [invoke, seen] = [backend.invoke.bind(backend), Array<unknown>()];
    backend.invoke = async (request, signal) => {
      seen.push(
        await progressOf("acme", "q1"),
        await progressOf("other", "q1"),
        await progressOf("acme", "q2"),
      );
      return invoke(request, signal);
    };
    await graphOf(world, ALL, { ...EXACT, "X-Hearth-Query-Id": "q1" });
    const none = { readCount: 0, finishedCount: 0 };
    expect([...seen, await progressOf("acme", "q1")]).toEqual([
      { readCount: 1, finishedCount: 0 },
      none,
      none,
      none,
    ]);
  });
});
