import type { CallOptions } from "@connectrpc/connect";
import { errorOf } from "@hearth/analysis/estimate";
import { decodeUsage } from "@hearth/analysis/queries";
import { mergeUsage } from "@hearth/analysis/usage";
import { TimeSeriesAggregationType } from "@hearth/proto/types/v1";
import { seededRandom } from "@hearth/runtime";
import { HOUR_MS, MINUTE_MS } from "@hearth/runtime/time-units";
import type { RowSketch } from "@hearth/testing";
import { beforeAll, describe, expect, it, jest } from "@jest/globals";

import { ClientQuery } from "../../../services/query-frontend/src/client-query.ts";
import { fetchUsage } from "../../../services/query-frontend/src/queries/usage/usage-query.ts";
import { profileSelection } from "../../../services/query-frontend/src/request/selectors.ts";
import { callOf } from "../../../services/query-frontend/test/fakes.ts";
import {
  below,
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
import { type Cluster, openWorld } from "./world.ts";

const RUNS = Number(process.env["RUNS"] ?? 12);
jest.setTimeout(10_000 * RUNS);

const LABELS = [
  {},
  {},
  { service_name: "shop" },
  { pod: "b" },
  { pod: "c" },
  { route: "/pay" },
  { version: "v2" },
];
const OWN_CHARTS = { accept: "*/*; hearth-charts=true" };

/** These follow from the times between profiles, which sums and single rows measure differently. */
const MEASURED = { level: 0.03, previousLevel: 0.03, coveredMs: 0.03, activeMs: 0.03, intervalMs: Infinity };

/** A chart of samples reads a rollup for its last hour too, and spreads its sums evenly. */
const SHARED_HOUR = { "": 0.01 };

let fleets: Fleet[];
beforeAll(async () => {
  const kinds = [{ isMessy: true }, { isMessy: true }, { downsampledLevel: 5 }];
  fleets = await Promise.all(kinds.map((options, seed) => fleetOf(seed, options)));
});

/** Draws a fleet, a cluster, a deletion and two selections. */
function trialOf(seed: number) {
  const random = seededRandom(seed);
  const oneOf = <T>(...all: T[]): T => all[below(random, all.length)]!;
  const fleet = fleets[seed % fleets.length]!;
  // The model doesn't know how downsampling moves the times of profiles within their hour.
  const isDownsampled = fleet.stored.some(({ meta }) => meta.kind.type === "downsampled");
  const timeIn = (hour: number): number =>
    FIRST_MS +
    hour * HOUR_MS +
    (isDownsampled && hour <= 3 ? 0 : oneOf(oneOf(-1, 0, 1), below(random, HOUR_MS)));
  const type = oneOf(CPU, CPU, HEAP);
  const [selection, other] = [seed % 5, below(random, 5)].map((cut): Selection => {
    // Only a range of several days has steps long enough for the hours of rollups in all queries.
    const range = { startMs: timeIn(oneOf(-120, 0, 1, 2, 3)), endMs: timeIn(HOURS - cut) };
    return { type, range, labels: oneOf<Selection["labels"]>(...LABELS) };
  }) as [Selection, Selection];
  const hour = 2 + below(random, 4);
  const matchers = [{ name: "pod", operator: "=" as const, value: "a" }];
  const deletion = { number: 1, tenant: "acme", matchers, startMs: timeIn(hour), endMs: timeIn(hour + 1) };
  const now = { ...CALM, deletions: seed % 2 === 1 ? [deletion] : [] };
  // With smaller leaves, a plan may part the shards, and then misses duplicates between them. The
  // fleet with downsampled blocks has none.
  const leafBytes = isDownsampled ? 1 : sum(fleet.stored.map(({ bytes }) => bytes.length)) / 4;
  const cluster = {
    backendCount: oneOf(1, 2, 3),
    leaves: { leafBytes, maxLeaves: oneOf(1, 3, 12) },
    roundNodes: oneOf(64, 10_000),
    limits: { ...CLUSTER.limits, smallStacks: oneOf(0, 1e6) },
    tenantLimits: { ...CLUSTER.tenantLimits, timeBudgetMs: oneOf(1e-6, 1e-6, 0.01, 0.1) },
  };
  const open = (changes: Partial<Cluster> = {}) =>
    openWorld(fleet.stored, { ...cluster, ...changes }, () => now);
  const rowsOf = (own: Selection): RowSketch[] => selectRows(fleet, now, own);
  const [nodes, otherNodes] = [nodesOfRows(rowsOf(selection)), nodesOfRows(rowsOf(other))];
  const weightedOf = ({ range, ...rest }: Selection) =>
    nodesOfRows(
      weighted(rowsOf({ ...rest, range: { ...range, startMs: range.startMs - MINUTE_MS + 1 } }), range, type),
    );
  // Gauges are scaled by their number of profiles, and a downsampled block cannot tell its last
  // profile's part.
  const slack = type === HEAP ? 0.01 : isDownsampled ? 0.002 : 1e-9;
  return {
    ...open(),
    weightedOf,
    slack,
    open,
    oneOf,
    selection,
    other,
    rowsOf,
    nodes,
    otherNodes,
    isDownsampled,
  };
}

/** Scales profiles of a minute to their part in a range. A gauge's weights have the mean 1. */
function weighted(
  rows: readonly RowSketch[],
  { startMs, endMs }: Selection["range"],
  type: string,
): RowSketch[] {
  const partsMs = rows.map(({ timeMs }) => Math.min(endMs, timeMs + MINUTE_MS) - Math.max(startMs, timeMs));
  const unitMs = type === HEAP ? sum(partsMs) / rows.length : MINUTE_MS;
  return rows.map((row, i) => {
    let rest = 0.5;
    const samples = row.samples.map(([stack, value]) => {
      rest = (rest % 1) + (Number(value) * partsMs[i]!) / unitMs;
      return [stack, BigInt(Math.floor(rest))] as const;
    });
    return { ...row, samples };
  });
}

interface Trial extends ReturnType<typeof trialOf> {
  readonly ask: typeof explained;
  readonly noteRead: (kinds: readonly string[]) => void;
  /** Notes an estimated value with the true one, and with the error that the result states. */
  readonly note: (found: number, truth: number, error: number) => void;
}

/** Runs the trials. They must have read these kinds of data, and kept 95% of their bounds. */
async function holds(
  check: (trial: Trial) => Promise<void>,
  kinds = ["subsamples", "rollups"],
): Promise<void> {
  const [read, misses] = [Array<string>(), Array<number>()];
  const ask: Trial["ask"] = async (call, headers) => {
    const result = await explained(call, headers);
    read.push(...result.read);
    return result;
  };
  const note: Trial["note"] = (found, truth, error) => {
    if (error > 0) misses.push(Math.abs(found - truth) / error);
    expect(Math.abs(found - truth)).toBeLessThanOrEqual(3 * error + 1e-9 * Math.abs(truth));
  };
  for (let seed = 0; seed < RUNS; seed++) {
    const trial = trialOf(seed);
    await check({ ...trial, ask, note, noteRead: (more) => read.push(...more) }).catch((cause: unknown) => {
      throw new Error(`trial failed: seed=${seed} selection=${JSON.stringify(trial.selection)}`, {
        cause,
      });
    });
  }
  expect([...new Set(read)]).toEqual(expect.arrayContaining(kinds));
  expect(misses.filter((miss) => miss > 1).length).toBeLessThanOrEqual(0.05 * misses.length);
}

const sum = (values: readonly (number | bigint)[]): number =>
  values.reduce<number>((all, value) => all + Number(value), 0);
const totalOf = (nodes: ReadonlyMap<string, number>, name: string): number =>
  sum([...nodes].map(([path, value]) => (path.endsWith(name) ? value : 0)));

/** Lists where two results differ. A number may be off by the share that its field is given. */
function differences(
  found: unknown,
  exact: unknown,
  shares: Record<string, number> = {},
  path = "",
): string[] {
  if (found && exact && typeof found === "object" && typeof exact === "object") {
    return Object.keys({ ...found, ...exact }).flatMap((key) =>
      differences(Reflect.get(found, key), Reflect.get(exact, key), shares, `${path}.${key}`),
    );
  }
  const share = shares[path.split(".").findLast((key) => key in shares) ?? ""] ?? 1e-9;
  const isClose = typeof exact === "number" && Math.abs(Number(found) - exact) <= share * Math.abs(exact);
  return found === exact || isClose ? [] : [`${path}: ${String(found)}, not ${String(exact)}`];
}

describe("an estimate has exact totals, and keeps its bounds", () => {
  it("in flame graphs", () =>
    holds(
      async ({ querier, selection, nodes, ask, note }) => {
        const call = (options: CallOptions) =>
          querier.selectMergeStacktraces(querierRequestOf(selection, 100), options);
        const { result, samplingInterval } = await ask(call);
        const found = nodesOfGraph(result.flamegraph!);
        expect(found.get("")).toBe(nodes.get(""));
        expect([...found].filter(([path, value]) => path && !(value > 0 && nodes.has(path)))).toEqual([]);
        for (const [path, truth] of nodes)
          note(found.get(path) ?? 0, truth, errorOf(found.get(path) ?? 0, samplingInterval));
        expect(nodesOfGraph((await call({ headers: EXACT })).flamegraph!)).toEqual(nodes);
      },
      ["blocks", "subsamples", "rollups", "segments"],
    ));

  it("in diffs", () =>
    holds(async ({ querier, selection, other, nodes, otherNodes, ask }) => {
      const request = { left: querierRequestOf(selection, 8), right: querierRequestOf(other, 8) };
      const { leftTicks, rightTicks } = (await ask((options) => querier.diff(request, options))).result
        .flamegraph!;
      expect([leftTicks, rightTicks].map(Number)).toEqual([nodes.get(""), otherNodes.get("")]);
    }));

  it("in pprof profiles", () =>
    holds(async ({ querier, selection, oneOf, ask }) => {
      const request = querierRequestOf(selection, oneOf(0, 8));
      const call = async (options: CallOptions) =>
        (await querier.selectMergeProfile(request, options)).sample.map(({ value }) => value[0]!);
      const { result } = await ask(call);
      expect(sum(result)).toBe(sum(await call({ headers: EXACT })));
      expect(result).not.toContain(0n);
    }));

  it("in analyses", () =>
    holds(async ({ analysis, selection, weightedOf, slack, ask, note }) => {
      const nodes = weightedOf(selection);
      const { result, samplingInterval } = await ask((options) =>
        analysis.analyzeProfile(requestOf(selection), options),
      );
      expect(differences(result.total, nodes.get(""), { "": slack })).toEqual([]);
      expect(result.estimate?.samplingInterval ?? 0).toBe(samplingInterval);
      for (const { name, total } of result.functions)
        note(total, totalOf(nodes, name), errorOf(total, samplingInterval));
    }));

  it("in lines", () =>
    holds(async ({ analysis, selection, weightedOf, slack, ask, note }) => {
      const nodes = weightedOf(selection);
      const call = (options: CallOptions) =>
        analysis.getLineCosts({ ...requestOf(selection), functionName: "f1" }, options);
      const { result, samplingInterval } = await ask(call);
      const found = sum(result.versions.map(({ functionTotal }) => functionTotal));
      note(found, totalOf(nodes, "f1"), errorOf(found, samplingInterval));
      const { versions } = await call({ headers: EXACT });
      for (const { version, profileTotal } of result.versions) {
        const exact = versions.find((each) => each.version === version);
        expect(differences(profileTotal, exact?.profileTotal, { "": slack })).toEqual([]);
      }
    }));

  it("in comparisons", () =>
    holds(async ({ analysis, selection, other, weightedOf, slack, ask, note }) => {
      const [nodes, otherNodes] = [weightedOf(selection), weightedOf(other)];
      const request = { profileTypeId: selection.type!, a: requestOf(selection), b: requestOf(other) };
      const { result } = await ask((options) => analysis.compareProfiles(request, options));
      const exact = await analysis.compareProfiles(request, { headers: EXACT });
      expect(differences([result.a, result.b], [exact.a, exact.b], { ...MEASURED, "": slack })).toEqual([]);
      const { samplingInterval = 0, total = 1 } = result.estimate ?? {};
      for (const { name, totalA, totalB } of result.functions) {
        note(totalA, totalOf(nodes, name), errorOf(totalA, (samplingInterval / total) * result.a!.total));
        note(
          totalB,
          totalOf(otherNodes, name),
          errorOf(totalB, (samplingInterval / total) * result.b!.total),
        );
      }
    }));

  it("in top functions", () =>
    holds(async ({ analysis, selection, ask }) => {
      const call = (options: CallOptions) => analysis.listTopFunctions(requestOf(selection), options);
      const [{ result }, exact] = [await ask(call), await call({ headers: EXACT })];
      expect(
        differences(result.totalAmount, exact.totalAmount, selection.type === HEAP ? { "": 0.01 } : {}),
      ).toEqual([]);
    }));

  it("in histories", () =>
    holds(async ({ analysis, selection, weightedOf, isDownsampled, oneOf, ask, note }) => {
      const stepMs = BigInt(oneOf(10, 60, 60, 120) * MINUTE_MS);
      const request = { ...requestOf(selection), stepMs, functionNames: ["main", "f1"] };
      const { result } = await ask((options) => analysis.getFunctionHistory(request, options));
      const exact = await analysis.getFunctionHistory(request, { headers: EXACT });
      expect(differences(result.functions[0]!.total, weightedOf(selection).get(""), SHARED_HOUR)).toEqual([]);
      // A rollup knows when the profiles in a downsampled block began, and the exact result takes
      // whole steps.
      if (isDownsampled) return;
      // A last step may have only the end of one profile, for which a sum has the mean of its hour.
      const end = exact.totalPoints.findLastIndex((level) => level > 0);
      expect(
        differences(result.totalPoints.slice(0, end), exact.totalPoints.slice(0, end), { "": 0.02 }),
      ).toEqual([]);
      const { points, errors } = result.functions[1]!;
      for (const [i, point] of points.slice(0, end).entries())
        note(point, exact.functions[1]!.points[i]!, errors[i] ?? 0);
    }));

  it("in histories of the largest functions", () =>
    holds(async ({ analysis, selection, weightedOf, ask }) => {
      const request = { ...requestOf(selection), stepMs: BigInt(HOUR_MS), maxFunctions: 20 };
      const { result } = await ask((options) => analysis.getFunctionHistory(request, options));
      const found = sum(result.functions.map(({ total }) => total));
      expect(differences(found, weightedOf(selection).get(""), SHARED_HOUR)).toEqual([]);
    }));

  it("in series of a call site", () =>
    holds(async ({ querier, selection, oneOf, ask, note }) => {
      const { SUM, AVERAGE } = TimeSeriesAggregationType;
      const request = {
        ...querierRequestOf(selection, 0),
        step: oneOf(600, 3600, 3600),
        aggregation: oneOf(SUM, SUM, AVERAGE),
      };
      request.start -= oneOf(0n, request.start % BigInt(HOUR_MS), (request.start % BigInt(HOUR_MS)) + 1n);
      const of =
        (...names: string[]) =>
        async (options: CallOptions) => {
          const stackTraceSelector = { callSite: names.map((name) => ({ name })) };
          const { series } = await querier.selectSeries({ ...request, stackTraceSelector }, options);
          return new Map(series[0]?.points.map(({ timestamp, value }) => [timestamp, value]));
        };
      const call = of("main", "f1");
      const { result, samplingInterval } = await ask(call);
      for (const [time, truth] of await call({ headers: EXACT }))
        note(
          result.get(time) ?? 0,
          truth,
          request.aggregation === SUM ? errorOf(truth, samplingInterval) : 0,
        );
    }));
});

describe("summed rows agree with single ones", () => {
  it("in totals, counts and times", () =>
    holds(async ({ test, selection, other, rowsOf, isDownsampled, noteRead }) => {
      for (const own of [selection, { ...selection, labels: {} }, { ...other, labels: {} }]) {
        const clientQuery = new ClientQuery(new Headers({ "X-Hearth-Explain": "true" }), test.clock);
        const { matchers } = profileSelection(own.type!, requestOf(own).labelSelector);
        const range = { ...own.range, endMs: own.range.endMs - 1 };
        const usage = await fetchUsage(test.frontend, { range, matchers }, callOf({ clientQuery }));
        noteRead(Object.keys(clientQuery.plans![0]!.datasets));
        const rows = rowsOf(own);
        const times = rows.map(({ timeMs }) => timeMs);
        expect(mergeUsage(decodeUsage(usage).groups, usage.grid)).toMatchObject({
          total: sum(rows.flatMap(({ samples }) => samples.map(([, value]) => value))),
          profileCount: new Set(rows.map(({ id }) => id)).size,
          lastMs: Math.max(...times),
          ...(!isDownsampled && { firstMs: Math.min(...times) }),
        });
      }
    }));

  it("in the totals of labels", () =>
    holds(
      async ({ analysis, selection, isDownsampled, ask }) => {
        const call = (options: CallOptions) => analysis.getLabelTotals(requestOf(selection), options);
        const { result, warning } = await ask(call);
        // A downsampled block has only the time of the last profile in each sum.
        const firstMs = isDownsampled ? (5 * MINUTE_MS) / FIRST_MS : 0;
        expect(
          differences(result, await call({ headers: EXACT }), {
            ...MEASURED,
            ...(selection.type === HEAP && { total: 0.01, profileCount: 0.01 }),
            // These always include the heap, whose sums weight each snapshot by its duration.
            profileTypes: 1e-4,
            firstMs,
            lastMs: 0,
          }),
        ).toEqual([]);
        expect(warning).toBe("");
      },
      ["rollups"],
    ));

  it("in the list of services", () =>
    holds(async ({ analysis, selection, isDownsampled, ask }) => {
      const request = { ...requestOf(selection), skipChecks: true, includePoints: !isDownsampled };
      const { result, warning } = await ask((options) => analysis.listChanges(request, options));
      const exact = await analysis.listChanges(request, { headers: EXACT });
      // These two follow from the levels, and are too close to 0 to be compared by their ratio.
      const derived = { periodChange: Infinity, changeAgainstFleet: Infinity };
      const shares = { ...MEASURED, ...derived, totalChange: 0.03, points: 0.2, previousPoints: 0.2 };
      // In a downsampled block, the times of a change may differ by the length of a sum.
      for (const service of isDownsampled ? [...result.services, ...exact.services] : [])
        Object.assign(service, { events: [], hasRecurringSpikes: false });
      expect(differences(result, exact, shares)).toEqual([]);
      expect(warning).toBe("");
    }));

  it("in lists of series", () =>
    holds(
      async ({ querier, selection: { range }, rowsOf, oneOf, ask }) => {
        const name = oneOf("pod", "version");
        const request = { start: BigInt(range.startMs), end: BigInt(range.endMs - 1), labelNames: [name] };
        const call = async (options: CallOptions) =>
          (await querier.series(request, options)).labelsSet.map(({ labels }) => labels[0]!.value);
        const { result } = await ask(call);
        // Blocks list their series even if these have no profiles within the range.
        expect(await call({ headers: EXACT })).toEqual(expect.arrayContaining(result));
        expect(rowsOf({ range, labels: {} }).filter(({ labels }) => !result.includes(labels[name]!))).toEqual(
          [],
        );
      },
      ["rollups"],
    ));

  it("in our own charts", () =>
    holds(
      async ({ querier, selection, oneOf, ask }) => {
        const request = {
          ...querierRequestOf(selection, 0),
          step: oneOf(3600, 7200),
          groupBy: oneOf([], ["pod"], ["route"]),
        };
        request.start -= (request.start % BigInt(HOUR_MS)) + 1n;
        const { result, warning } = await ask(
          (options) => querier.selectSeries(request, options),
          OWN_CHARTS,
        );
        const exact = await querier.selectSeries(request, { headers: { ...OWN_CHARTS, ...EXACT } });
        expect(differences(result, exact, { value: 0.02 })).toEqual([]);
        expect(warning).toBe("");
      },
      ["rollups"],
    ));
});

describe("the same question gets the same result", () => {
  it("whatever is cached, and with any backends and threads", () =>
    holds(async (trial) => {
      const { selection, other, open, oneOf, ask } = trial;
      const history = { stepMs: BigInt(HOUR_MS), functionNames: ["f1"] };
      const question = oneOf<
        (world: ReturnType<typeof open>, own: Selection, options: CallOptions) => Promise<unknown>
      >(
        ({ querier }, own, options) => querier.selectMergeStacktraces(querierRequestOf(own, 20), options),
        ({ analysis }, own, options) => analysis.analyzeProfile(requestOf(own), options),
        ({ analysis }, own, options) =>
          analysis.getFunctionHistory({ ...requestOf(own), ...history }, options),
      );
      const { result } = await ask((options) => question(trial, selection, options));
      const used = open({ backendCount: oneOf(1, 1, 3), splitsLeaves: true });
      await question(used, selection, { headers: EXACT });
      await question(used, other, {});
      for (const world of [trial, used, used])
        expect(differences(await question(world, selection, {}), result)).toEqual([]);
    }));
});
