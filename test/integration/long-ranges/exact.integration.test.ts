import { fromBinary } from "@bufbuild/protobuf";
import { analyzeProfile, compareText, ownValues, reportLineCosts, sumLines } from "@hearth/analysis";
import { drawDiff, drawFlameGraph } from "@hearth/formats/output/flame-graph";
import { encodeProfileColumns } from "@hearth/profile";
import { type Profile, ProfileSchema } from "@hearth/proto/google/v1";
import { FlameGraphDiffSchema, FlameGraphSchema } from "@hearth/proto/querier/v1";
import { TimeSeriesAggregationType } from "@hearth/proto/types/v1";
import { ResponseLimit } from "@hearth/runtime";
import { buildProfileColumns, costlyRuns, encodedTree } from "@hearth/testing";
import { describe, expect, it } from "@jest/globals";
import fc from "fast-check";

import { mergePprof } from "../../../services/query-frontend/src/merge/pprof/merge-pprof.ts";
import { START_MS } from "../../../services/query-frontend/test/fakes.ts";
import { storeBlocks } from "./bucket.ts";
import {
  anyCircumstances,
  anyLayout,
  anySelection,
  BLOCK_MS,
  contains,
  CPU,
  functionTreeOf,
  lineTreeOf,
  querierRequestOf,
  requestOf,
  type Selection,
  selectStacks,
  type Stack,
} from "./model.ts";
import { type Circumstances, openWorld } from "./world.ts";

const WORK = "a.io/app.Work";
const ROOT = ["a.io/app.Main", "b.io/lib.Serve"];
const anyMaxNodes = fc.integer({ min: 1, max: 12 });

interface Context extends ReturnType<typeof openWorld>, Circumstances {
  readonly stacksOf: (selection: Selection) => Stack[];
}

/** Asks each question twice, so that the second result meets the caches of other circumstances. */
function holds<Question>(
  anyQuestion: fc.Arbitrary<Question>,
  check: (question: Question, context: Context) => Promise<void>,
): Promise<void> {
  const anyChange = fc.tuple(anyCircumstances, anyCircumstances);
  return fc.assert(
    fc.asyncProperty(anyLayout, anyChange, anyQuestion, async (layout, change, question) => {
      let [now] = change;
      const world = openWorld(await storeBlocks(layout.blocks, []), layout, () => now);
      const stacksOf = (selection: Selection): Stack[] => selectStacks(layout, now, selection);
      for (now of change) await check(question, { ...world, ...now, stacksOf });
    }),
    { numRuns: costlyRuns(40), endOnFailure: true },
  );
}

const treesOf = (stacks: readonly Stack[]): Uint8Array[] => [
  encodedTree(...stacks.map(({ frames, value }) => `${frames.map(({ name }) => name).join(";")} ${value}`)),
];
const totalOf = (stacks: readonly Stack[]): number => stacks.reduce((sum, { value }) => sum + value, 0);

const HEADER = { sampleType: "", sampleUnit: "", periodType: "", periodUnit: "", period: 1n, timeNanos: 0n };

/**
 * Sums the samples by their functions. Lines without a file are numbered differently in each block.
 */
function samplesOf({ sample, location, function: functions, stringTable }: Profile): Map<string, bigint> {
  const textsOf = new Map(
    functions.map((each) => [each.id, [each.name, each.filename].map((i) => stringTable[Number(i)])]),
  );
  const frameOf = ({ functionId, line }: { functionId: bigint; line: bigint }): string => {
    const [name, file] = textsOf.get(functionId)!;
    return /^\/(?:src|go)\//u.test(file!) ? `${name} at ${file}:${line}` : name!;
  };
  const locations = new Map(
    location.map(({ id, line, address }) => [id, line.map(frameOf).join("+") || address]),
  );
  const sums = new Map<string, bigint>();
  for (const { locationId, value } of sample) {
    const stack = locationId.map((id) => locations.get(id)).join(";");
    sums.set(stack, (sums.get(stack) ?? 0n) + value[0]!);
  }
  return sums;
}

describe("with tiny pages and budgets, the result equals that of the whole tree", () => {
  it("for flame graphs", () =>
    holds(
      fc.tuple(anySelection, anyMaxNodes, fc.constantFrom([], [], [...ROOT, WORK])),
      async ([selection, maxNodes, path], { querier, stacksOf }) => {
        const stackTraceSelector = { callSite: path.map((name) => ({ name })) };
        const { flamegraph } = await querier.selectMergeStacktraces({
          ...querierRequestOf(selection, maxNodes),
          stackTraceSelector,
        });
        const stacks = stacksOf(selection).filter(({ frames }) =>
          path.every((name, i) => frames[i]?.name === name),
        );
        const { bytes } = drawFlameGraph(treesOf(stacks), maxNodes, "binary", ResponseLimit.NONE);
        expect(flamegraph).toEqual(fromBinary(FlameGraphSchema, bytes));
      },
    ));

  it("for flame graphs with a frame filter", () =>
    holds(fc.tuple(anySelection, anyMaxNodes), async ([selection, maxNodes], { querier, stacksOf }) => {
      // The second question meets the results that the first one has left in the caches.
      for (const part of ["malloc", "Work"]) {
        const { flamegraph } = await querier.selectMergeStacktraces({
          ...querierRequestOf(selection, maxNodes),
          stackTraceSelector: { frameFilter: { excludeFunctionNameRegexes: [part] } },
        });
        const stacks = stacksOf(selection).filter(
          ({ frames }) => !frames.some(({ name }) => name.includes(part)),
        );
        const { bytes } = drawFlameGraph(treesOf(stacks), maxNodes, "binary", ResponseLimit.NONE);
        expect(flamegraph).toEqual(fromBinary(FlameGraphSchema, bytes));
      }
    }));

  it("for diffs", () =>
    holds(
      fc.tuple(anySelection, anySelection, anyMaxNodes),
      async ([a, b, maxNodes], { querier, stacksOf }) => {
        const { flamegraph } = await querier.diff({
          left: querierRequestOf(a, maxNodes),
          right: querierRequestOf(b, maxNodes),
        });
        const { bytes } = drawDiff(
          treesOf(stacksOf(a)),
          treesOf(stacksOf(b)),
          maxNodes,
          "binary",
          ResponseLimit.NONE,
        );
        expect(flamegraph).toEqual(fromBinary(FlameGraphDiffSchema, bytes));
      },
    ));

  const anyOptions = fc.record({
    maxNodes: anyMaxNodes,
    search: fc.constantFrom("", "parse"),
    focus: fc.constantFrom<string[]>([], [...ROOT, WORK], ["missing"]),
    functionName: fc.constantFrom("", WORK, "runtime.malloc"),
    omitGraph: fc.constantFrom(false, false, true),
  });

  it("for analyses", () =>
    holds(
      fc.tuple(anySelection, anyOptions, fc.constantFrom<string[]>([], [], [WORK])),
      async ([selection, options, withFunctions], { analysis, stacksOf, prefixes }) => {
        const result = await analysis.analyzeProfile({
          ...requestOf(selection),
          options,
          filter: { withFunctions },
        });
        const stacks = stacksOf(selection).filter((stack) =>
          withFunctions.every((name) => contains(stack, name)),
        );
        expect(result).toMatchObject({ ...analyzeProfile(functionTreeOf(stacks), { ...options, prefixes }) });
      },
    ));

  it("for top functions", () =>
    holds(anySelection, async (selection, { analysis, stacksOf, prefixes }) => {
      const { functions, totalAmount } = await analysis.listTopFunctions(requestOf(selection));
      const nanos = totalOf(stacksOf(selection)) / totalAmount;
      const found = functions.flatMap(({ name, services }) =>
        services.map(({ serviceName, amount }) => `${serviceName} ${name} ${Math.round(amount * nanos)}`),
      );
      const byService = Map.groupBy(stacksOf(selection), ({ row }) => row.labels["service_name"]);
      const expected = [...byService].flatMap(([service, stacks]) =>
        Array.from(
          ownValues(analyzeProfile(functionTreeOf(stacks), { prefixes })),
          ([name, value]) => `${service} ${name} ${value}`,
        ),
      );
      expect(found.sort()).toEqual(expected.sort());
    }));

  it("for histories", () =>
    holds(anySelection, async (selection, { analysis, stacksOf, prefixes }) => {
      const ask = async (functionNames: string[]) => {
        const { functions } = await analysis.getFunctionHistory({
          ...requestOf(selection),
          functionNames,
          maxFunctions: 2,
        });
        return functions.map(({ name, total }) => [name, total]);
      };
      const stacks = stacksOf(selection);
      const own = [...ownValues(analyzeProfile(functionTreeOf(stacks), { prefixes }))];
      expect(await ask([])).toEqual(own.sort((a, b) => b[1] - a[1] || compareText(a[0], b[0])).slice(0, 2));
      expect(await ask([WORK])).toEqual([[WORK, totalOf(stacks.filter((stack) => contains(stack, WORK)))]]);
    }));

  it("for pprof profiles", () =>
    holds(
      fc.tuple(anySelection, fc.nat(12), fc.constantFrom(0, 0, 0, 2, 2 ** 32 - 1)),
      async ([selection, maxNodes, keepLocations], { querier, stacksOf }) => {
        const profile = await querier.selectMergeProfile({
          ...querierRequestOf(selection, maxNodes),
          ...(keepLocations > 0 && { stackTraceSelector: { goPgo: { keepLocations } } }),
        });
        const samples = stacksOf(selection).map(({ text, value }): [string, bigint] => [
          text.split(";").slice(-keepLocations).join(";"),
          BigInt(value),
        ]);
        const whole = encodeProfileColumns(buildProfileColumns([{ labels: {}, timeMs: 0, id: 1, samples }]));
        const options = {
          header: HEADER,
          maxNodes: keepLocations > 0 ? 0 : maxNodes,
          aggregateCallees: false,
        };
        const { bytes } = mergePprof({ columns: [whole], options, format: "binary" }, ResponseLimit.NONE);
        expect(samplesOf(profile)).toEqual(samplesOf(fromBinary(ProfileSchema, bytes)));
      },
    ));

  it("for lines", () =>
    holds(anySelection, async (selection, { analysis, stacksOf }) => {
      const { versions } = await analysis.getLineCosts({ ...requestOf(selection), functionName: WORK });
      const byVersion = Map.groupBy(stacksOf(selection), ({ row }) => row.labels["version"]!);
      const parts = [...byVersion].flatMap(([version, stacks]) => {
        const { tree, leaves } = lineTreeOf(stacks);
        const values = stacks.map(({ value }) => value);
        return sumLines(tree, [{ labels: { version }, nodes: leaves, values }], WORK);
      });
      const byName = (a: { version: string }, b: { version: string }) => compareText(a.version, b.version);
      expect(versions.sort(byName)).toMatchObject(reportLineCosts(parts, []).versions.toSorted(byName));
    }));

  it("for the lists of comparisons, even if their statistics come from a sample", () =>
    holds(
      fc.tuple(anySelection, anySelection, fc.boolean()),
      async ([a, b, isLarge], { analysis, stacksOf, prefixes, pretendLarge }) => {
        pretendLarge(isLarge);
        const result = await analysis.compareProfiles({
          profileTypeId: CPU,
          a: requestOf(a),
          b: requestOf(b),
        });
        const expected = [a, b].map((side) => {
          const { total, functions } = analyzeProfile(functionTreeOf(stacksOf(side)), { prefixes });
          return {
            total,
            functions: new Set(functions.map((row) => `${row.name} ${row.self} ${row.total}`)),
          };
        });
        const found = (["A", "B"] as const).map((side) => {
          const rows = result.functions.filter((row) => row[`total${side}`] > 0);
          const functions = rows.map((row) => `${row.name} ${row[`self${side}`]} ${row[`total${side}`]}`);
          return { total: result[side === "A" ? "a" : "b"]!.total, functions: new Set(functions) };
        });
        expect(found).toEqual(expected);
      },
    ));

  it("for time series of a call site", () =>
    holds(anySelection, async ({ labels }, { querier, stacksOf }) => {
      const selection = { labels, range: { startMs: 0, endMs: Infinity } };
      const stacks = stacksOf(selection).filter(({ frames }) => frames[ROOT.length]?.name === WORK);
      const range = { startMs: START_MS - BLOCK_MS, endMs: START_MS + 9 * BLOCK_MS };
      const { series } = await querier.selectSeries({
        ...querierRequestOf({ labels, range }, 0),
        step: BLOCK_MS / 1000,
        aggregation: TimeSeriesAggregationType.SUM,
        stackTraceSelector: { callSite: [...ROOT, WORK].map((name) => ({ name })) },
      });
      const byStep = Map.groupBy(stacks, ({ row }) => BigInt(Math.ceil(row.timeMs / BLOCK_MS) * BLOCK_MS));
      expect(new Map(series[0]?.points.map(({ timestamp, value }) => [timestamp, value]))).toEqual(
        new Map(Array.from(byStep, ([time, own]) => [time, totalOf(own)])),
      );
    }));
});
